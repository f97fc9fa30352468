package doctortest

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// pair is a healthy site: two directors with a virtual router for IPv4 and one for IPv6, and two real servers that they
// reach by direct routing and through each kind of tunnel. d1 is active.
type pair struct{ *fixture.Pair }

func newPair(t *testing.T) *pair {
	t.Helper()
	p := &pair{fixture.MustPair(t, fixture.Config{IPv6: true, StateDiskMiB: 16, Options: `resync_interval = "1s"`},
		netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8::100"))}
	p.addTunnels(t, p.RS1.Host, 21)
	p.addTunnels(t, p.RS2.Host, 22)
	for _, d := range p.Directors {
		for _, setting := range []string{"all.send_redirects", "eth0.send_redirects"} {
			if err := d.Host.SetSysctl("net.ipv4.conf."+setting, "0"); err != nil {
				t.Fatal(err)
			}
		}
		d.MustStart(t)
		p.configure(t, d)
	}
	p.settle(t)
	return p
}

// settle waits until only d1 is active and all servers are up.
func (p *pair) settle(t *testing.T) {
	t.Helper()
	lab.Eventually(t, "d1 alone is active, and all servers are up", func() bool {
		one, two := status(t, p.D1), status(t, p.D2)
		if reportsDuplicate(one + two) {
			return false
		}
		return strings.Count(one, `"state":"active"`) == 2 && strings.Count(two, `"state":"backup"`) == 2 &&
			strings.Count(one, `"healthy":true`) == 12 && strings.Count(two, `"healthy":true`) == 12
	})
}

// addTunnels makes a real server accept tunneled traffic for the VIPs .101 and ::101.
func (p *pair) addTunnels(t *testing.T, rs *lab.Host, number int) {
	t.Helper()
	shell(t, rs, fmt.Sprintf(`
		ip link add tunnel4 type ipip local 192.0.2.%[1]d
		ip link add tunnel6 type ip6tnl mode any local 2001:db8::%[1]d
		ip address add 192.0.2.101/32 dev tunnel4
		ip address add 2001:db8::101/128 dev tunnel6 nodad
		ip link set tunnel4 up
		ip link set tunnel6 up
		ip link add gre4 type gre local 192.0.2.%[1]d csum
		ip link set gre4 up
		modprobe fou
		ip fou add port 6080 gue
		sysctl -qw net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.tunnel4.rp_filter=0 net.ipv4.conf.gre4.rp_filter=0`, number))
	p.announceSegmentSize(t, rs, 1400)
	for _, port := range []uint16{81, 82} {
		traffic.ServeWeb(t, rs, port)
	}
}

// announceSegmentSize sets the maximum segment size that a host advertises.
func (p *pair) announceSegmentSize(t *testing.T, h *lab.Host, size int) {
	t.Helper()
	shell(t, h, fmt.Sprintf(`
		ip route replace 192.0.2.0/24 dev eth0 advmss %[1]d
		ip -6 route replace 2001:db8::/64 dev eth0 proto kernel metric 256 advmss %[1]d`, size))
}

// The instances of both directors. The priority is to be filled in.
const (
	instance4 = `{"virtual_router_id":51,"interface":"eth0","priority":%d,"advertisement_interval":"200ms","virtual_addresses":["192.0.2.100/24","192.0.2.101/24"]}`
	instance6 = `{"virtual_router_id":51,"interface":"eth0","priority":%d,"advertisement_interval":"200ms","virtual_addresses":["fe80::33/64","2001:db8::100/64","2001:db8::101/64"]}`
)

func (p *pair) configure(t *testing.T, d *director.Director) {
	t.Helper()
	for name, text := range map[string]string{"web4": instance4, "web6": instance6} {
		put(t, d, "vrrp-instances/"+name, fmt.Sprintf(text, p.priority(d)))
	}
	for name, v := range map[string]struct{ text, servers string }{
		"dr4":     {`"address":"192.0.2.100","port":80,"forwarding_method":"dr"`, "192.0.2.%d:80"},
		"dr6":     {`"address":"2001:db8::100","port":80,"forwarding_method":"dr"`, "[2001:db8::%d]:80"},
		"tunnel4": {`"address":"192.0.2.101","port":80,"forwarding_method":"tunnel"`, "192.0.2.%d:80"},
		"tunnel6": {`"address":"2001:db8::101","port":80,"forwarding_method":"tunnel"`, "[2001:db8::%d]:80"},
		"vgre":    {`"address":"192.0.2.101","port":81,"forwarding_method":"tunnel","tunnel":{"type":"gre","checksum":"checksum"}`, "192.0.2.%d:81"},
		"vgue":    {`"address":"192.0.2.101","port":82,"forwarding_method":"tunnel","tunnel":{"type":"gue","port":6080}`, "192.0.2.%d:82"},
	} {
		put(t, d, "virtual-servers/"+name, fmt.Sprintf(`{%s,"health_check":{"interval":"1s","timeout":"900ms","tcp":{}}}`, v.text))
		for _, number := range []int{21, 22} {
			put(t, d, "virtual-servers/"+name+"/real-servers/"+fmt.Sprintf(v.servers, number), `{}`)
		}
	}
}

func (p *pair) priority(d *director.Director) int {
	if d == p.D1 {
		return 150
	}
	return 100
}

// examine runs lvs-agent doctor on a director.
func (p *pair) examine(t *testing.T, d *director.Director, arguments ...string) doctor.Report {
	t.Helper()
	argv := append([]string{lab.Program("lvs-agent"), "doctor", "--json", "--config", p.file(d, "agent.hcl")}, arguments...)
	text, err := d.Host.Output(t.Context(), argv...)
	var r doctor.Report
	if err := json.Unmarshal([]byte(text), &r); err != nil {
		t.Fatalf("doctor said %q, %v", text, err)
	}
	exit, failed := errors.AsType[*exec.ExitError](err)
	if failed != (len(r.Findings) > 0) || failed && exit.ExitCode() != 1 {
		t.Errorf("%d findings, and doctor ended with %v", len(r.Findings), err)
	}
	return r
}

// file returns a file of a director's agent.
func (p *pair) file(d *director.Director, name string) string {
	return filepath.Join(p.Agent.Dir, d.Host.Name(), name)
}

func put(t *testing.T, d *director.Director, path, body string) {
	t.Helper()
	d.MustCall(t, http.MethodPut, "/v1/"+path, body)
}

func status(t *testing.T, d *director.Director) string {
	t.Helper()
	return d.MustCall(t, http.MethodGet, "/v1/status", "")
}

// becomesActive waits until a director is active in an instance.
func becomesActive(t *testing.T, d *director.Director, instance string) {
	t.Helper()
	lab.Eventually(t, d.Host.Name()+" is active in "+instance, func() bool {
		return strings.Contains(d.MustCall(t, http.MethodGet, "/v1/vrrp-instances/"+instance, ""), `"state":"active"`)
	})
}

// shell runs a script on a host. It stops at the first command that fails.
func shell(t *testing.T, h *lab.Host, script string) { t.Helper(); run(t, h, "sh", "-ec", script) }

// run runs a command on a host.
func run(t *testing.T, h *lab.Host, argv ...string) {
	t.Helper()
	if output, err := h.Command(context.WithoutCancel(t.Context()), argv...).CombinedOutput(); err != nil {
		t.Fatalf("%s: %v: %s", strings.Join(argv, " "), err, output)
	}
}

func write(t *testing.T, file string, content []byte) {
	t.Helper()
	if err := os.WriteFile(file, content, 0o600); err != nil {
		t.Fatal(err)
	}
}
