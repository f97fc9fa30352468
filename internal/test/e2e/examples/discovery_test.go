package examples

import (
	"errors"
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestDiscoveryLosesNoRequest(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	s := newDeployment(t, "discovery", map[string]string{"remove_after": "5s"})
	webServers(t, s)
	pool := lab.Consecutive(netip.MustParseAddr("192.0.2.21"), 50)
	added := web(t, s.Network, "added", "192.0.2.23/24", []uint16{80}, vip)
	for _, address := range pool[3:] {
		must(added.AddAddress(netip.PrefixFrom(address, 24)))
	}
	resolver := &lab.Dnsmasq{Host: s.Network.Host(t, "dns", "192.0.2.2/24"), Dir: t.TempDir(), Name: "web.example.com"}
	defer resolver.Stop()
	// await waits until both directors have that many servers with their full weight, and a text in their status.
	await := func(servers int, text string) {
		t.Helper()
		for _, d := range s.Directors {
			lab.Poll(t, time.Second, fmt.Sprintf("%s has %d servers and reports %s", d.Host.Name(), servers, text), func() bool {
				_, status, _ := d.Call(t.Context(), http.MethodGet, "/v1/virtual-servers/web", "")
				return strings.Contains(status, text) && strings.Count(table(t, d), "-w 100\n") == servers
			})
		}
	}

	must(resolver.Serve(t.Context(), pool[:2]...))
	s.MustStart(t)
	s.terraform(t, "apply", "-auto-approve")
	wantActive(t, s.D1, s.D2, vip)
	await(2, `"found":2`)
	s.wantHealthy(t)
	client := traffic.NewProbe(s.Client, netip.MustParseAddrPort(service), 100*time.Millisecond)
	client.Patience = 5 * time.Second
	lab.Background(t, client.Run)

	must(resolver.Serve(t.Context(), pool...))
	await(50, `"found":50`)
	s.wantSettled(t)

	resolver.Stop()
	must(errors.Join(s.D1.Stop(), s.D1.Host.Reboot()))
	s.D1.MustStart(t)
	await(50, "s old): DNS A web.example.com: resolver 192.0.2.2 over TCP")
	wantActive(t, s.D1, s.D2, vip)

	must(resolver.Serve(t.Context()))
	time.Sleep(15 * time.Second) // longer than a removal would take
	await(50, "it lists no servers")

	must(resolver.Serve(t.Context(), pool[:2]...))
	await(2, `"found":2`)
	must(client.WaitForAnswers(t.Context(), 10))
	t.Logf("responses %v, %d failures, longest gap %s", client.Answers(), client.Failures(), client.Gap())
	if client.Failures() > 0 || client.Answers()["added"] == 0 {
		t.Errorf("want no failure, and responses from the added servers: %s", client.Causes())
	}
	s.wantSettled(t)
}
