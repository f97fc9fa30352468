package pagetest

import (
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	service      = "echo"
	firstServer  = "192.0.2.21:7"
	secondServer = "192.0.2.22:7"
)

var endpoint = netip.MustParseAddrPort("192.0.2.100:7")

// newPair returns a pair whose d1 balances the service, and the first real server.
func newPair(t *testing.T) (*fixture.Pair, *traffic.EchoServer) {
	t.Helper()
	p := fixture.MustPair(t, fixture.Config{Readers: true}, endpoint.Addr())
	p.MustStart(t)

	var servers []*traffic.EchoServer
	for _, s := range p.Servers {
		echo, err := traffic.ListenEcho(t.Context(), s.Host, netip.AddrPortFrom(netip.IPv4Unspecified(), endpoint.Port()))
		must(t, err)
		lab.Background(t, echo.Run)
		servers = append(servers, echo)
	}

	for i, d := range p.Directors {
		other := p.Directors[1-i]
		d.MustCall(t, http.MethodPut, "/v1/partners", fmt.Sprintf("{%q:%q}", other.Host.Name(), other.Endpoint))
		d.MustCall(t, http.MethodPut, "/v1/virtual-servers/echo", `{"address":"192.0.2.100","port":7,"scheduler":"wlc","forwarding_method":"dr"}`)
		d.MustCall(t, http.MethodPut, "/v1/virtual-servers/echo/real-servers",
			fmt.Sprintf(`{"servers":{%q:{"weight":1},%q:{"weight":2}}}`, firstServer, secondServer))
		d.MustCall(t, http.MethodPut, "/v1/vrrp-instances/echo", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,
			"virtual_addresses":["192.0.2.100/24"]}`, 150-50*i))
	}
	lab.Eventually(t, "only d1 has the VIP", func() bool {
		first, err := p.D1.Host.Has(endpoint.Addr())
		must(t, err)
		second, err := p.D2.Host.Has(endpoint.Addr())
		must(t, err)
		return first && !second
	})
	return p, servers[0]
}

// connect opens n connections that stay open, and returns those that the server has accepted.
func connect(t *testing.T, client *lab.Host, n int, server *traffic.EchoServer) (accepted []net.Conn) {
	t.Helper()
	for range n {
		conn, err := client.DialContext(t.Context(), "tcp", endpoint.String())
		must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		must(t, traffic.Echo(conn))

		if slices.Contains(server.Clients(endpoint.Addr()), netip.MustParseAddrPort(conn.LocalAddr().String())) {
			accepted = append(accepted, conn)
		}
	}
	return accepted
}

// kernelCount returns the connections that ipvsadm prints for a real server with --stats or --rate.
func kernelCount(t *testing.T, d *director.Director, option, server string) int {
	t.Helper()
	output, err := d.Host.Output(t.Context(), "ipvsadm", "-Ln", "--exact", option)
	must(t, err)

	_, columns, _ := strings.Cut(output, "-> "+server)
	var n int
	if _, err := fmt.Sscan(columns, &n); err != nil {
		t.Fatalf("%s is not in:\n%s", server, output)
	}
	return n
}

func TestPageShowsCountsRatesAndDrainProgress(t *testing.T) {
	testmark.Long(t)
	p, server := newPair(t)
	// The backup has no traffic of its own, so every number on its page comes from the other director.
	page := openPage(t, p.Site, p.D2)
	page.await(service, "both servers in service", func(r row) bool { return r.Traffic == "new clients go to 2 of 2" })

	const clients = 12
	open := connect(t, p.Client, clients, server)
	if len(open) < 2 {
		t.Fatalf("the first server has %d of %d connections", len(open), clients)
	}
	for name, n := range map[string]int{service: clients, firstServer: len(open), secondServer: clients - len(open)} {
		page.await(name, fmt.Sprint(n, " open connections"), func(r row) bool { return r.Open == strconv.Itoa(n) })
	}

	// The page lags behind the kernel's estimate, which varies with the load of the test host.
	churn := traffic.StartChurn(t.Context(), p.Client, []netip.AddrPort{endpoint}, 50*time.Millisecond)
	page.await(secondServer, "the kernel's rate", func(r row) bool {
		shown, _ := strconv.Atoi(r.Rate) // 0 does not match
		return shown >= 3 && slices.Contains([]int{shown - 1, shown, shown + 1}, kernelCount(t, p.D1, "--rate", secondServer))
	})
	opened, _ := churn.Stop()
	page.await(service, fmt.Sprint("the kernel's total, at least ", clients+opened), func(r row) bool {
		total := 0
		for _, d := range p.Directors {
			total += kernelCount(t, d, "--stats", firstServer) + kernelCount(t, d, "--stats", secondServer)
		}
		return total >= clients+opened && r.Total == formatTotal(total)
	})

	output, err := p.D1.Command(t.Context(), "drain", service, firstServer)
	if err != nil {
		t.Fatalf("drain: %v\n%s", err, output)
	}
	drained := row{Progress: -1}
	for left := len(open); left >= 0; left-- {
		want := fmt.Sprintf("no new clients: in maintenance, %d left ", left)
		drained = page.await(firstServer, want+", and a longer bar", func(r row) bool {
			return strings.HasPrefix(r.Traffic, want) && r.Health == "healthy" && r.Progress > drained.Progress && (r.Progress == 100) == (left == 0)
		})
		if left > 0 {
			must(t, open[left-1].Close())
		}
	}

	undo, found := strings.CutPrefix(drained.Undo, "lvs-agent ")
	if output, err := p.D1.Command(t.Context(), strings.Fields(undo)...); err != nil || !found {
		t.Fatalf("the page's command %q: %v\n%s", drained.Undo, err, output)
	}
	page.await(firstServer, "no drain", func(r row) bool { return r.Traffic == "in service" && r.Undo == "" && r.Progress == -1 })
}

// formatTotal has three significant digits, as on the page.
func formatTotal(n int) string {
	if n < 1000 {
		return strconv.Itoa(n)
	}
	return strconv.FormatFloat(float64((n+5)/10)/100, 'f', -1, 64) + "K"
}
