package agent

import (
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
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
	foreign bool
}

func (n vipOnLinks) IsLocal(vip netip.Addr) bool { return n.foreign || n.agent.holds(vip.String()) }

func TestRemovedServerStopsDrainingOnlyOnceItsVIPIsGone(t *testing.T) {
	t.Parallel()
	deleteInstance := func(a *servingAgent) { a.request(http.MethodDelete, write{path: "vrrp-instances/web"}, unverified) }
	moveInstance := func(a *servingAgent) {
		a.request(http.MethodPut, newWrite("vrrp-instances/web", instanceOn("eth0", "192.0.2.101")), unverified)
	}

	for name, test := range map[string]struct {
		before, during  func(*servingAgent)
		foreign, drains bool
	}{
		"the instance is deleted first":     {before: deleteInstance},
		"the instance is deleted meanwhile": {during: deleteInstance},
		"the instance gets another VIP":     {during: moveInstance},

		"the VIP stays":               {drains: true},
		"another program has the VIP": {before: deleteInstance, foreign: true, drains: true},
		"the instance is replaced": {drains: true, during: func(a *servingAgent) {
			deleteInstance(a)
			time.Sleep(4 * time.Second)
			a.request(http.MethodPut, putInstance(), unverified)
		}},
		"the VIP was given up long ago": {drains: true, before: func(a *servingAgent) {
			deleteInstance(a)
			time.Sleep(15 * time.Minute)
		}},
		"the instance leaves the active role": {drains: true, during: func(a *servingAgent) {
			a.links.SetFailure("eth0", "no carrier")
			a.await("the VIP has left", func() bool { return !a.holds(initialVIP) })
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				a := startAgent(t, store.InMemory(), func(a *servingAgent, h *host.Host) { h.Network = vipOnLinks{h.Network, a, test.foreign} })
				a.accepts(putInstance(), putService(), putServer(oldA), putServer(oldB))
				a.await("the instance is active", func() bool { return a.holds(initialVIP) })
				a.awaitServing(oldA, oldB)
				a.setConnections(oldB, 1)

				if test.before != nil {
					test.before(a)
				}
				a.request(http.MethodDelete, deleteServer(oldB), unverified)
				if test.during != nil {
					test.during(a)
				}

				time.Sleep(7 * time.Second)
				if drains := strings.Contains(a.table.String(), oldB.String()); drains != test.drains {
					t.Errorf("the server drains: %t, want %t", drains, test.drains)
				}
			})
		})
	}
}
