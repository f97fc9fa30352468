package memsync

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var secondServer = netip.MustParseAddrPort("192.0.2.22:8080")

func templateOn(server netip.AddrPort) Conn {
	c := connection(0)
	c.Server, c.Source, c.Persistence = server, netip.AddrPort{}, time.Hour
	return c
}

// startPersistent starts a director with two servers, and a role in the service's VRRP instance.
func startPersistent(t *testing.T, n *Network, name string, isActive bool) *deriver {
	d := startDeriver(t, n, name)
	d.learner.SetServices(spec.Desired{
		VRRPInstances: map[string]spec.VRRPInstance{"web": {}},
		VirtualServers: map[string]spec.VirtualServer{"web": {
			Address: vip.Addr(), Port: int(vip.Port()), Protocol: spec.TCP, ForwardingMethod: spec.NAT, Follow: "web", Recommended: true,
		}},
	})
	d.learner.SetRoles(map[string]bool{"web": isActive})
	d.addServers(webServer, secondServer)
	return d
}

func (d *deriver) addServers(servers ...netip.AddrPort) {
	service := ipvs.Service{Destinations: map[netip.AddrPort]ipvs.Destination{}}
	for _, server := range servers {
		service.Destinations[server] = ipvs.Destination{}
	}
	d.learner.Observed([]ipvs.ServiceKey{webService}, ipvs.Table{webService: service})
}

func TestABackupFollowsAPersistentClientToItsNewServer(t *testing.T) {
	const syncTime = 10 * time.Second
	moves := func(d1, _ *deriver) { d1.Forward(templateOn(secondServer)) }

	for name, tt := range map[string]struct {
		story func(d1, d2 *deriver)
		want  netip.AddrPort
	}{
		"it stays": {func(d1, _ *deriver) { d1.Forward(templateOn(webServer)) }, webServer},
		"it moves": {moves, secondServer},
		"only the active director has removed its server": {func(d1, d2 *deriver) {
			d1.remove(ipvs.DeleteDestination)
			time.Sleep(syncTime)
			moves(d1, d2)
		}, secondServer},
		"the backup gets the new server later": {func(d1, d2 *deriver) {
			d2.addServers(webServer)
			moves(d1, d2)
			time.Sleep(syncTime)
			d2.addServers(webServer, secondServer)
			time.Sleep(time.Minute)
		}, secondServer},
		"both are active": {func(d1, d2 *deriver) {
			d2.learner.SetRoles(map[string]bool{"web": true})
			moves(d1, d2)
		}, webServer},
	} {
		synctest.Test(t, func(t *testing.T) {
			n := &Network{}
			d1, d2 := startPersistent(t, n, "d1", true), startPersistent(t, n, "d2", false)
			d1.partner.Store(d2)
			d2.partner.Store(d1)
			time.Sleep(syncTime)
			d1.Forward(templateOn(webServer))
			time.Sleep(syncTime)

			tt.story(d1, d2)
			time.Sleep(syncTime)
			if got, _ := d2.Lookup(templateOn(webServer).Key); got.Server != tt.want {
				t.Errorf("%s: the backup has %+v, want the server %s", name, got, tt.want)
			}

			time.Sleep(50 * time.Minute)
			if _, lasts := d2.Lookup(templateOn(webServer).Key); !lasts {
				t.Errorf("%s: the template has expired early", name)
			}
		})
	}
}
