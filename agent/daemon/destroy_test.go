package daemon

import (
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (a *servingAgent) destroyWithLastServer() {
	a.t.Helper()
	if _, err := a.sys.Store.Update(func(d spec.Desired) ([]spec.Change, error) { return d.Release(spec.KindVirtualServer, "web"), nil }); err != nil {
		a.t.Fatal(err)
	}
}

func TestDestroyedServiceLeavesTheTableWithItsEmptyGroup(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t, putService(withoutDraining))
		a.destroyWithLastServer()
		a.accepts(putGroup(), write{path: groupPath})
		if strings.Contains(a.table.String(), "192.0.2.100:80") {
			t.Errorf("the table is:\n%s", a.table)
		}
	})
}

func TestDestroyedServiceLeavesTheTableWithItsLastDrain(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		for connections := range uint32(2) {
			a := newAgentWithoutVIP(t, deleteServer(oldB))
			a.destroyWithLastServer()
			gone := func() bool { return !strings.Contains(a.table.String(), "192.0.2.100:80") }
			a.setConnections(oldA, connections)
			a.request(http.MethodDelete, deleteServer(oldA), unverified)
			if gone() != (connections == 0) {
				t.Errorf("with %d connections, the table is:\n%s", connections, a.table)
			}
			a.setConnections(oldA, 0)
			a.await("the service is gone", gone)
		}
	})
}

// vipOnLinks makes the host report its VIPs. foreign stands for another program that has put the address on an interface.
type vipOnLinks struct {
	host.Network
	agent   *servingAgent
	foreign *atomic.Bool
}

func (n vipOnLinks) IsLocal(vip netip.Addr) bool {
	return n.foreign.Load() || n.agent.holds(vip.String())
}

func TestAddressIsReleasedOnlyByTheConfiguration(t *testing.T) {
	t.Parallel()
	deleteInstance := func(a *servingAgent) { a.request(http.MethodDelete, write{path: "vrrp-instances/web"}, unverified) }
	moveInstance := func(a *servingAgent) {
		a.request(http.MethodPut, newWrite("vrrp-instances/web", instanceOn("eth0", "192.0.2.101")), unverified)
	}

	for name, test := range map[string]struct {
		change            func(*servingAgent)
		after             time.Duration
		foreign, released bool
	}{
		"the instance is deleted":       {change: deleteInstance, after: 5 * time.Second, released: true},
		"the instance gets another VIP": {change: moveInstance, after: 5 * time.Second, released: true},
		"a request for a server overtakes the delete": {after: 6 * time.Second, released: true, change: func(a *servingAgent) {
			deletion := []spec.Change{{Kind: spec.KindVRRPInstance, Key: "web"}}
			if _, err := a.sys.Store.Update(func(spec.Desired) ([]spec.Change, error) { return deletion, nil }); err != nil {
				a.t.Fatal(err)
			}
			a.request(http.MethodPut, putServer(oldA), unverified)
		}},

		"the VIP has just been given up": {change: deleteInstance, after: 4 * time.Second},
		"the VIP was given up long ago":  {change: deleteInstance, after: 15 * time.Minute},
		"another program has the VIP":    {change: deleteInstance, after: time.Minute, foreign: true},
		"the instance is replaced": {after: time.Minute, change: func(a *servingAgent) {
			deleteInstance(a)
			a.request(http.MethodPut, putInstance(), unverified)
		}},
		"the VIP returns after it has counted as released": {change: func(a *servingAgent) {
			deleteInstance(a)
			time.Sleep(8 * time.Second)
			a.request(http.MethodPut, putInstance(), unverified)
		}},
		"the instance leaves the active role": {after: time.Minute, change: func(a *servingAgent) {
			a.links.SetFailure("eth0", "no carrier")
			a.await("the VIP has left", func() bool { return !a.holds(initialVIP) })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				var foreign atomic.Bool
				a := startAgent(t, store.InMemory(), func(a *servingAgent, h *host.Host) { h.Network = vipOnLinks{h.Network, a, &foreign} })
				a.accepts(putInstance(), putService(), putServer(oldA))
				a.await("the instance is active", func() bool { return a.holds(initialVIP) })

				test.change(a)
				foreign.Store(test.foreign)
				time.Sleep(test.after)

				for _, when := range []string{"at first", "during a failover of any other program"} {
					if got := a.reporter.Status(t.Context()).VirtualServers["web"].AddressReleased; got != test.released {
						t.Errorf("%s, released is %t", when, got)
					}
					foreign.Store(false)
				}
			})
		})
	}
}
