package stocktest

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// keepKnocking sends SYNs from a host to some endpoints until the test ends.
func keepKnocking(t *testing.T, h *lab.Host, endpoints ...netip.AddrPort) {
	t.Helper()
	lab.Background(t, func(ctx context.Context) error {
		return h.Do(func() error {
			for i := 0; goroutine.Sleep(ctx, 25*time.Millisecond); i++ {
				to := endpoints[i%len(endpoints)]
				socket, err := unix.Socket(unix.AF_INET6, unix.SOCK_STREAM|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
				if err != nil {
					return err
				}
				_ = unix.Connect(socket, &unix.SockaddrInet6{Addr: to.Addr().As16(), Port: int(to.Port())}) // the drop counters show that it was sent
				_ = unix.Close(socket)
			}
			return nil
		})
	})
}

// awaitNeighbor waits until a host has resolved an address that it has been knocking on. An emulated director announces a VIP
// some tenths of a second after adding it. If the host's ARP requests time out in between, its new connections fail too.
func awaitNeighbor(t *testing.T, h *lab.Host, address netip.Addr) {
	t.Helper()
	eventually(t, fmt.Sprintf("%s has resolved %s", h.Name(), address), func() bool {
		return strings.Contains(run(t, h, "ip", "neighbor", "show", address.String()), "lladdr")
	})
}

// putter returns a function that writes an object over one connection, because TLS handshakes are slow on an emulated CPU.
func (s *site) putter(t *testing.T, d *director.Director, path string) func(body string) {
	t.Helper()
	client := s.Agent.CA.Client(d.Host)
	client.Transport.(*http.Transport).DisableKeepAlives = false
	t.Cleanup(client.CloseIdleConnections)
	return func(body string) {
		t.Helper()
		request, err := http.NewRequestWithContext(t.Context(), http.MethodPut, d.Endpoint+path, strings.NewReader(body))
		must(t, err)
		request.Header.Set("Authorization", "Bearer "+s.Agent.Token)
		response, err := client.Do(request)
		must(t, err)
		defer func() { _ = response.Body.Close() }()
		if text, err := io.ReadAll(response.Body); err != nil || response.StatusCode != http.StatusOK {
			t.Fatalf("PUT %s: %s %s (%v)", path, response.Status, text, err)
		}
	}
}

func TestRejectedClientGetsNothingDuringUpdatesAndAFailover(t *testing.T) {
	s := newSiteOf(t, fixture.Config{IPv6: true, Readers: true})
	stranger := s.Network.Host(t, "stranger", "192.0.2.200/24", "2001:db8::200/64")
	web, web6, nat, tunnel := netip.AddrPortFrom(vip, 80), netip.AddrPortFrom(vip6, 81), netip.AddrPortFrom(vip, 82), netip.AddrPortFrom(vip, 84)
	accepted := listen(t, []*lab.Host{s.RS1.Host, s.remote[0]}, 81, 82, 84, 85)
	must(t, s.RS1.Host.IP(t.Context(), "link add tun type ipip local 192.0.2.21\nlink set tun up\naddress add 192.0.2.100/32 dev tun"))
	const client = `"clients":{"allow":["192.0.2.1/32"]}`
	s.serve(t, "web", web, `"forwarding_method":"dr","health_check":{"tcp":{},"require_vip":true,"interval":"5s","timeout":"4s"},`+client, "192.0.2.21:80")
	s.serve(t, "web6", web6, `"forwarding_method":"dr","clients":{"allow":["2001:db8::1/128"],"rate":{"per_second":1}}`, "[2001:db8::21]:81")
	s.serve(t, "nat", nat, `"forwarding_method":"nat","source_nat":{},`+client, "198.51.100.21:82")
	s.serve(t, "tunnel", netip.AddrPortFrom(vip, 81), `"forwarding_method":"tunnel","additional_ports":["84"],`+client, "192.0.2.21:0")
	s.serve(t, "open", netip.AddrPortFrom(vip, 85), `"forwarding_method":"dr"`, "192.0.2.21:85")
	s.D1.MustCall(t, http.MethodPut, "/v1/partners", fmt.Sprintf(`{"d2":%q}`, s.D2.Endpoint))
	for _, d := range s.Directors { // counts what IPVS forwards, before any source NAT
		run(t, d.Host, "nft", `table inet test { counter leaks {}; counter control {}; chain out { type filter hook output priority -400;
			ip saddr 192.0.2.200 tcp dport 85 counter name control accept; ip saddr 192.0.2.200 counter name leaks; ip6 saddr 2001:db8::200 counter name leaks;
			ip protocol 4 @nh,256,32 0xc00002c8 counter name leaks; }; }`)
	}
	keepKnocking(t, stranger, web, web6, web, nat, web, tunnel)
	s.activate(t)
	awaitNeighbor(t, stranger, vip)

	links := []link{accepted.connect(t, stranger, netip.AddrPort{}, netip.AddrPortFrom(vip, 85))}
	for _, to := range []netip.AddrPort{web6, nat, tunnel} {
		links = append(links, accepted.connect(t, s.Client, netip.AddrPort{}, to))
	}
	probe := traffic.NewProbe(s.Client, web, 200*time.Millisecond)
	probe.MaxInterval = 400 * time.Millisecond
	lab.Background(t, probe.Run)
	form := func(port int, networks string) string {
		return fmt.Sprintf(`{"address":"192.0.2.100","port":%d,"scheduler":"rr","forwarding_method":"dr","clients":{"allow":[%s]}}`, port, networks)
	}
	must(t, probe.WaitForAnswers(t.Context(), 1))
	update := s.putter(t, s.D1, "/v1/virtual-servers/web")
	for i := range 100 { // each replaces the allowed client's network
		update(form(80, fmt.Sprintf(`"192.0.2.0/%d","10.%d.0.0/16"`, 29+i%3, i)))
	}
	s.put(t, "virtual-servers/web", form(80, `"192.0.2.1/32"`))
	eventually(t, "the witness passes the filters", func() bool {
		services := statusOf(t, s.D1).VirtualServers
		return services["web"].Path.Verdict == spec.VerdictYes && services["web6"].Path.Verdict == spec.VerdictYes
	})
	if plan := s.D1.MustCall(t, http.MethodPut, "/v1/virtual-servers/open?dry_run=true", form(85, `"192.0.2.1/32"`)); !strings.Contains(plan, "connections (192.0.2.200)") {
		t.Errorf("the dry run does not name exactly the connected client: %s", plan)
	}
	s.failOver(t, vip, vip6)
	talk(t, "after the updates and the failover", 100, links...)
	must(t, probe.WaitForAnswers(t.Context(), 5))

	for _, d := range s.Directors {
		eventually(t, "each filter has counted drops", func() bool {
			counted := 0
			for line := range strings.Lines(d.MustCall(t, http.MethodGet, "/metrics", "")) {
				if strings.HasPrefix(line, `lvs_client_packets_dropped_total{reason="not_allowed"`) && !strings.HasSuffix(line, " 0\n") {
					counted++
					t.Log(d.Host.Name(), strings.TrimSpace(line))
				}
			}
			return counted == 4
		})
		if strings.Contains(run(t, d.Host, "nft", "list counter inet test control"), "packets 0 ") {
			t.Errorf("the counters on %s miss the packets of the open service", d.Host.Name())
		}
		if leaks := run(t, d.Host, "nft", "list counter inet test leaks"); !strings.Contains(leaks, "packets 0 ") {
			t.Errorf("%s has forwarded packets of the rejected client:\n%s", d.Host.Name(), leaks)
		}
	}
	if t.Logf("responses to the allowed client: %v", probe.Answers()); probe.Failures() > 0 {
		t.Errorf("%d of its requests failed", probe.Failures())
	}
}

func TestAServiceWithoutItsFilterForwardsNothing(t *testing.T) {
	s := newSite(t, "")
	s.serve(t, "web", netip.AddrPortFrom(vip, 80), `"forwarding_method":"dr","clients":{"allow":["192.0.2.1/32"]}`, "192.0.2.21:80")
	must(t, s.D1.Kill())
	must(t, s.D1.Host.Reboot())
	owner := s.D1.Host.Command(t.Context(), "nft", "--interactive") // only this process can change its table
	input, err := owner.StdinPipe()
	must(t, err)
	must(t, owner.Start())
	fmt.Fprintln(input, "add table ip lvs-clients { flags owner; }")
	eventually(t, "the table is taken", func() bool { return run(t, s.D1.Host, "nft", "list tables") != "" })
	s.boot(t, s.D1)

	forwards := func() bool { return strings.Contains(procFile(t, s.D1.Host, "ip_vs"), "TCP") }
	if problem := statusOf(t, s.D1).VirtualServers["web"].NotForwarded; forwards() || !strings.Contains(problem, "nftables rules for clients") {
		t.Errorf("IPVS has the service: %t, and the status reports %q", forwards(), problem)
	}
	must(t, input.Close())
	_ = owner.Wait()
	eventually(t, "the service returns with its filter", forwards)
	if status := statusOf(t, s.D1).VirtualServers["web"]; status.NotForwarded != "" || status.AllowedNetworks != 1 {
		t.Errorf("the status is %+v", status)
	}
}
