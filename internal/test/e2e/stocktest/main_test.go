// Package stocktest tests what needs both IPVS and nftables, on a distribution's kernel: source NAT, additional ports, and
// direct routing behind a stateful firewall.
package stocktest

import (
	"encoding/json/v2"
	"flag"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMain(m *testing.M) {
	flag.Parse()
	if !testmark.RunsLong() || runtime.GOARCH != "amd64" { // every test skips itself
		os.Exit(m.Run())
	}
	if err := lab.BuildPrograms("../../../..", "stocktest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedStockKernel, lab.NeedIPVSAdm, lab.NeedNginx)
}

var vip, vip6 = netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8::100")

// site is a pair of directors with two kinds of real servers: RS1 and RS2 on their segment, set up for direct routing, and
// two unmodified ones behind a router.
type site struct {
	*fixture.Pair
	router *lab.Host
	remote []*lab.Host
	// derivesSync makes activate introduce the directors to each other instead of configuring connection sync.
	derivesSync bool
}

// newSite starts the agents with these options, and configures nothing.
func newSite(t *testing.T, options string) *site {
	t.Helper()
	return newSiteOf(t, fixture.Config{IPv6: true, Options: options})
}

func newSiteOf(t *testing.T, config fixture.Config) *site {
	t.Helper()
	testmark.Long(t)
	if runtime.GOARCH != "amd64" {
		testmark.Unavailable(t, "an amd64 host")
	}
	s := &site{Pair: fixture.MustPair(t, config, vip, vip6)}
	s.router = s.Network.Host(t, "router", "192.0.2.2/24", "2001:db8::2/64")
	behind := lab.Start(t)
	must(t, s.router.PlugInto(behind, "eth1", lab.Prefixes(t, []string{"198.51.100.1/24", "2001:db8:1::1/64"})...))
	must(t, s.router.SetSysctl("net.ipv4.ip_forward", "1"))
	must(t, s.router.SetSysctl("net.ipv6.conf.all.forwarding", "1"))
	for _, n := range []string{"21", "22"} {
		h := behind.Host(t, "remote"+n, "198.51.100."+n+"/24", "2001:db8:1::"+n+"/64")
		must(t, h.IP(t.Context(), "route add default via 198.51.100.1\nroute add default via 2001:db8:1::1"))
		s.remote = append(s.remote, h)
	}
	for _, d := range s.Directors {
		s.boot(t, d)
	}
	return s
}

func (s *site) boot(t *testing.T, d *director.Director) {
	t.Helper()
	must(t, d.Host.IP(t.Context(), "route add 198.51.100.0/24 via 192.0.2.2\nroute add 2001:db8:1::/64 via 2001:db8::2"))
	d.MustStart(t)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func run(t *testing.T, h *lab.Host, argv ...string) string {
	t.Helper()
	output, err := h.Output(t.Context(), argv...)
	must(t, err)
	return output
}

// put writes an object to both directors, the backup first.
func (s *site) put(t *testing.T, path, body string) {
	t.Helper()
	s.D2.MustCall(t, http.MethodPut, "/v1/"+path, body)
	s.D1.MustCall(t, http.MethodPut, "/v1/"+path, body)
}

// serve adds a virtual server with these further attributes, and its real servers.
func (s *site) serve(t *testing.T, name string, at netip.AddrPort, attributes string, servers ...string) {
	t.Helper()
	s.put(t, "virtual-servers/"+name, fmt.Sprintf(`{"address":%q,"port":%d,"scheduler":"rr",%s}`, at.Addr(), at.Port(), attributes))
	s.put(t, "virtual-servers/"+name+"/real-servers", `{"servers":{"`+strings.Join(servers, `":{},"`)+`":{}}}`)
}

const settings = `{"connection_sync":{"interface":"eth0"},"sysctls":{"ip_forward":true,"ipv6_forward":true}}`

// activate turns on forwarding and connection sync, and gives d1 the VIPs and a second address of each family.
func (s *site) activate(t *testing.T) {
	t.Helper()
	if s.derivesSync {
		s.put(t, "ipvs-settings", `{"sysctls":{"ip_forward":true,"ipv6_forward":true}}`)
		s.D1.MustCall(t, http.MethodPut, "/v1/partners", fmt.Sprintf(`{"d2":%q}`, s.D2.Endpoint))
		s.D2.MustCall(t, http.MethodPut, "/v1/partners", fmt.Sprintf(`{"d1":%q}`, s.D1.Endpoint))
	} else {
		s.put(t, "ipvs-settings", settings)
	}

	for i, d := range s.Directors {
		for name, addresses := range map[string]string{
			"web": `"192.0.2.100/24","192.0.2.99/24"`, "web6": `"fe80::33/64","2001:db8::100/64","2001:db8::99/64"`,
		} {
			d.MustCall(t, http.MethodPut, "/v1/vrrp-instances/"+name, fmt.Sprintf(
				`{"virtual_router_id":51,"interface":"eth0","priority":%d,"sync_group":"all","virtual_addresses":[%s]}`, 150-50*i, addresses))
		}
	}
	wantActive(t, s.D1, s.D2, vip, vip6)
}

func eventually(t *testing.T, what string, condition func() bool) {
	t.Helper()
	lab.Poll(t, 200*time.Millisecond, what, condition)
}

func wantActive(t *testing.T, active, backup *director.Director, vips ...netip.Addr) {
	t.Helper()
	for _, address := range vips {
		eventually(t, fmt.Sprintf("only %s has %s", active.Host.Name(), address), func() bool {
			here, _ := active.Host.Has(address)
			exists, _ := backup.Host.Has(address)
			return here && !exists
		})
	}
}

// command runs lvs-agent on a director.
func (s *site) command(t *testing.T, d *director.Director, arguments ...string) (string, error) {
	t.Helper()
	file := filepath.Join(s.Agent.Dir, d.Host.Name(), "agent.hcl")
	return d.Host.Output(t.Context(), append(append([]string{s.Agent.Binary}, arguments...), "--config", file)...)
}

// failOver moves the VIPs to d2, and returns a function that moves them back.
func (s *site) failOver(t *testing.T, vips ...netip.Addr) (failBack func()) {
	t.Helper()
	eventually(t, "d2 is ready to take over", func() bool {
		_, err := s.command(t, s.D1, "failover", "web")
		return err == nil
	})
	wantActive(t, s.D2, s.D1, vips...)
	return func() {
		t.Helper()
		_, err := s.command(t, s.D1, "failover", "web", "--undo")
		must(t, err)
		wantActive(t, s.D1, s.D2, vips...)
	}
}

func statusOf(t *testing.T, d *director.Director) (status spec.Status) {
	t.Helper()
	must(t, json.Unmarshal([]byte(d.MustCall(t, http.MethodGet, "/v1/status", "")), &status))
	return status
}

// connectionsOn counts the established TCP connections in a director's IPVS table.
func connectionsOn(t *testing.T, d *director.Director) int {
	t.Helper()
	return strings.Count(procFile(t, d.Host, "ip_vs_conn"), "ESTABLISHED")
}

func procFile(t *testing.T, h *lab.Host, name string) string {
	t.Helper()
	var text []byte
	must(t, h.Do(func() (err error) {
		text, err = os.ReadFile("/proc/thread-self/net/" + name)
		return err
	}))
	return string(text)
}
