package daemon

import (
	"context"
	"fmt"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// slowTable delays the first write after slow is set.
type slowTable struct {
	*ipvs.Fake
	slow    atomic.Bool
	begun   chan struct{}
	proceed chan struct{}
	written atomic.Int64
}

func (s *slowTable) Apply(ctx context.Context, ops []ipvs.Op) (int, error) {
	s.written.Add(1)
	if s.slow.CompareAndSwap(true, false) {
		close(s.begun)
		<-s.proceed
	}
	return s.Fake.Apply(ctx, ops)
}

func TestApply_ConcurrentWritesAreAppliedTogether(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		table := &slowTable{Fake: ipvs.NewFake(), begun: make(chan struct{}), proceed: make(chan struct{})}
		s := store.InMemory()
		r := run(t, withDataplane(t, s, func(p *host.Host) { p.Table = table }))
		const others = 10
		for n := range 1 + others {
			r.put(t, fmt.Sprintf("/v1/virtual-servers/web%d", n), fmt.Sprintf(`{"address":"192.0.2.100","port":%d,"forwarding_method":"nat"}`, 80+n))
		}
		put := func(n int) {
			path := fmt.Sprintf("/v1/virtual-servers/web%d/real-servers/192.0.2.21:80", n)
			if status, reply := r.call(t, http.MethodPut, path, `{"weight":1}`); status != http.StatusCreated {
				t.Errorf("PUT %s answered %d: %s", path, status, reply)
			}
		}
		table.slow.Store(true)
		var puts sync.WaitGroup
		puts.Go(func() { put(0) })
		<-table.begun
		before, revision := table.written.Load(), s.Desired().Revision
		for n := range others {
			puts.Go(func() { put(1 + n) })
		}
		if synctest.Wait(); s.Desired().Revision != revision+others {
			t.Errorf("%d of %d writes were stored", s.Desired().Revision-revision, others)
		}
		close(table.proceed)
		puts.Wait()
		if n := table.written.Load() - before; n > others/2 {
			t.Errorf("%d writes that came together took %d turns", others, n)
		}
	})
}

// The engine polls only every few seconds.
func TestApply_ChangesATrackingPriorityImmediately(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := run(t, withTable(t, ipvs.NewFake()))
		r.put(t, "/v1/virtual-servers/web", `{"address":"192.0.2.100","port":80,"forwarding_method":"nat","quorum":{"weight":2}}`)
		r.put(t, "/v1/virtual-servers/web/real-servers/192.0.2.21:80", `{"weight":1}`)
		r.put(t, "/v1/vrrp-instances/web", `{"virtual_router_id":51,"interface":"eth0","priority":100,"virtual_addresses":["192.0.2.100/24"],"track_virtual_servers":{"web":{"weight":-60}}}`)
		began := time.Now()
		for n := range 20 {
			weight, want := 2-n%2, []string{`"effective_priority":100`, `"effective_priority":40`}[n%2]
			if status, reply := r.call(t, http.MethodPut, "/v1/virtual-servers/web/real-servers/192.0.2.21:80", fmt.Sprintf(`{"weight":%d}`, weight)); status != http.StatusOK {
				t.Fatal(status, reply)
			}
			r.eventually(t, want)
		}
		if took := time.Since(began); took > time.Minute {
			t.Errorf("20 changes took %s", took)
		}
	})
}

func TestApply_StopsChecksUnderAFormerName(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		s := store.InMemory()
		r := run(t, withDataplane(t, s, func(*host.Host) {}))
		r.put(t, "/v1/virtual-servers/web", service)
		r.put(t, "/v1/virtual-servers/web/real-servers/192.0.2.21:80", `{}`)
		for _, change := range []func(spec.Desired) []spec.Change{
			func(d spec.Desired) []spec.Change { return d.SetOwner(spec.KindVirtualServer, "web", "a", true) },
			func(d spec.Desired) []spec.Change { return spec.VirtualServerKind.Rename(d, "web", "www") },
		} {
			if _, err := s.Update(func(d spec.Desired) ([]spec.Change, error) { return change(d), nil }); err != nil {
				t.Fatal(err)
			}
		}
		if err := r.applier.Await(t.Context(), spec.KindVirtualServer, "www"); err != nil {
			t.Fatal(err)
		}
		if n := r.sys.Checker.Metrics().Series; n != 1 {
			t.Errorf("%d checks of one server", n)
		}
		if status, reply := r.call(t, http.MethodDelete, "/v1/virtual-servers/www/real-servers/192.0.2.21:80?drain=0s", ""); status != http.StatusNoContent {
			t.Fatal(status, reply)
		}
		if n := r.sys.Checker.Metrics().Series; n != 0 {
			t.Errorf("%d checks of a server that is gone", n)
		}
	})
}

func TestCommitIsAppliedWithoutAWaiter(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := runServing(t)
		for _, c := range []struct {
			change spec.Change
			shows  string
		}{
			{spec.Change{Kind: spec.KindRealServer, Key: "web/192.0.2.21:8080", Value: spec.RealServer{Weight: 9}}, `"healthy":true,"weight":9`},
			{spec.Change{Kind: spec.KindVRRPInstance, Key: "web"}, `"vrrp_instances":{}`},
			{spec.Change{Kind: spec.KindCheckScript, Key: "gateway"}, `"check_scripts":{}`},
		} {
			if _, err := r.sys.Store.Update(func(spec.Desired) ([]spec.Change, error) { return []spec.Change{c.change}, nil }); err != nil {
				t.Fatal(err)
			}
			r.eventually(t, c.shows)
		}
	})
}

func TestWithheldServerLeavesTheTableAndReturns(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		r := runServing(t)
		for _, withheld := range [][]string{{"web/192.0.2.21:8080"}, nil} {
			r.applier.Withhold(withheld)
			time.Sleep(time.Second)
			if _, table := r.call(t, http.MethodGet, "/v1/ipvs-table", ""); strings.Contains(table, "192.0.2.21:8080") != (withheld == nil) {
				t.Errorf("with %v withheld, the table is %s", withheld, table)
			}
		}
	})
}
