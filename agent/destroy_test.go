package agent

import (
	"net/http"
	"strings"
	"testing"
	"testing/synctest"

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
