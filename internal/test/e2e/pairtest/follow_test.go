package pairtest

import (
	"fmt"
	"net/http"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// Both directors are also real servers. The VIP fails over and back. Open connections survive, and new ones succeed, except
// for a few that start during the takeover and are not yet synced to the new active director. The client has few ports, so
// it soon reuses a port that the kernels still track.
func TestTakeoverBetweenDirectorsThatAreRealServers(t *testing.T) {
	testmark.Long(t)
	for name, settings := range map[string]string{
		"both sync daemons":     `{"connection_sync":{"interface":"eth0"}}`,
		"sync follows the role": `{"connection_sync":{"interface":"eth0","follow":"web"}}`,
		"derived sync":          `{}`,
	} {
		t.Run(name, func(t *testing.T) {
			p := &pair{Pair: fixture.MustPair(t, fixture.Config{Readers: true}, vip.Addr())}
			p.MustStart(t)
			for key, value := range map[string]string{"ip_local_port_range": "40000 40499", "tcp_tw_reuse": "1"} {
				if err := p.Client.SetSysctl("net.ipv4."+key, value); err != nil {
					t.Fatal(err)
				}
			}
			p.serveOnDirectors(t, settings)
			if settings == `{}` {
				introduce(t, p.Directors)
			}
			wantFollowed(t, p.D1, p.D2)
			open := connect(t, p.Client, 20)
			p.wantNewConnections(t)
			for _, move := range []struct {
				method         string // of the failover of d1
				active, backup *director.Director
			}{{http.MethodPost, p.D2, p.D1}, {http.MethodDelete, p.D1, p.D2}} {
				if status, response := call(t, p.D1, move.method, "/v1/vrrp-instances/web/failover", ""); status >= http.StatusBadRequest {
					t.Fatalf("%s of the failover answered %d: %s", move.method, status, response)
				}
				wantFollowed(t, move.active, move.backup)
				wantResponses(t, open)
				p.wantNewConnections(t)
			}

			const warning = "real server 192.0.2.11:80 is this director itself"
			if _, status := call(t, p.D1, http.MethodGet, "/v1/status", ""); strings.Contains(status, warning) {
				t.Errorf("a warning without reason: %s", status)
			}
			for omitted, loops := range map[string]bool{`"follow":"web",`: false, `"follow":"web","recommended":true,`: true} {
				put(t, p.D1, "/v1/virtual-servers/web", strings.Replace(fmt.Sprintf(follower, 80), omitted, "", 1))
				if _, status := call(t, p.D1, http.MethodGet, "/v1/status", ""); strings.Contains(status, warning) != loops {
					t.Errorf("without %s, want a warning: %t, got %s", omitted, loops, status)
				}
			}
		})
	}
}

// follower is a service on a port that is only in the active director's table.
const follower = `{"address":"192.0.2.100","port":%d,"scheduler":"rr","forwarding_method":"dr","follow":"web","recommended":true,` +
	`"health_check":{"interval":"500ms","timeout":"400ms","fall":3,"tcp":{}}}`

// wantNewConnections checks that both directors respond, and that no connection fails.
func (p *pair) wantNewConnections(t *testing.T) {
	t.Helper()
	responses, err := traffic.Ask(t.Context(), p.Client, netip.AddrPortFrom(vip.Addr(), 80), 200)
	if err != nil || responses["d1"] == 0 || responses["d2"] == 0 {
		t.Errorf("%v answered: %v", responses, err)
	}
}

// serveOnDirectors makes both directors real servers of two services that follow the instance web.
func (p *pair) serveOnDirectors(t *testing.T, settings string) {
	t.Helper()
	for priority, d := range map[int]*director.Director{150: p.D1, 100: p.D2} {
		if err := d.Host.RealServerDR(vip.Addr()); err != nil {
			t.Fatal(err)
		}
		serveEcho(t, d.Host)
		traffic.ServeWeb(t, d.Host, 80)
		put(t, d, "/v1/vrrp-instances/web", fmt.Sprintf(`{"virtual_router_id":51,"interface":"eth0","priority":%d,
			"virtual_addresses":[%q]}`, priority, vip))
		put(t, d, "/v1/ipvs-settings", settings)
		for name, port := range map[string]int{"web": 80, "echo": 7} {
			put(t, d, "/v1/virtual-servers/"+name, fmt.Sprintf(follower, port))
			for _, address := range []string{"192.0.2.11", "192.0.2.12"} {
				put(t, d, fmt.Sprintf("/v1/virtual-servers/%s/real-servers/%s:%d", name, address, port), `{"weight":1}`)
			}
		}
	}
}

// wantFollowed waits until one director has the address and both services with their servers, and the other neither.
func wantFollowed(t *testing.T, active, backup *director.Director) {
	t.Helper()
	const want = "-A -t 192.0.2.100:7 -s rr\n-A -t 192.0.2.100:80 -s rr\n" +
		"-a -t 192.0.2.100:7 -r 192.0.2.11:7 -g -w 1\n-a -t 192.0.2.100:7 -r 192.0.2.12:7 -g -w 1\n" +
		"-a -t 192.0.2.100:80 -r 192.0.2.11:80 -g -w 1\n-a -t 192.0.2.100:80 -r 192.0.2.12:80 -g -w 1\n"
	lab.Eventually(t, active.Host.Name()+" alone has the address and the services", func() bool {
		return holds(t, active) && !holds(t, backup) && table(t, active) == want && table(t, backup) == ""
	})
}
