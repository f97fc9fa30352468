package missed

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
)

func TestLeftoversAreListedOnce(t *testing.T) {
	type test struct {
		d2   *spec.Snapshot
		want int
	}
	stale := st.Snapshot(st.State())
	clusterstub.Run(t, map[string]test{
		"still there": {stale, 1}, "deleted since": {st.Snapshot(st.State(st.Delete(1))), 0}, "unreachable": {nil, 0},
	}, func(t *testing.T, c test) {
		cluster, _ := clusterstub.New(t, st.Snapshot(st.State(st.Delete(1))), c.d2)
		l, m := NewLog(cluster), deleted(update(stale.ETagOf(server1.Kind, server1.Key)))
		l.changes[m.ID()] = m
		first, second := l.Leftovers(t.Context(), cluster.Directors["d2"]), l.Leftovers(t.Context(), cluster.Directors["d2"])
		if len(first) != c.want || len(second) > 0 {
			t.Errorf("%v, then %v; want %d, then none", first, second, c.want)
		}
	})
}

func TestDeleteWaitsForAStageOnAnotherDirector(t *testing.T) {
	type test struct {
		keeper       string
		staged, want bool
	}
	clusterstub.Run(t, map[string]test{
		"staged":        {keeper: "d1", staged: true, want: true},
		"ended since":   {keeper: "d1"},
		"its own stage": {keeper: "d2", staged: true},
	}, func(t *testing.T, c test) {
		snapshot := func(staged bool) *spec.Snapshot {
			s := st.Snapshot(st.State())
			if web := s.VirtualServers["web"]; staged {
				web.Status.StagedUntil = time.Now()
				s.VirtualServers["web"] = web
			}
			return s
		}
		cluster, directors := clusterstub.New(t, snapshot(c.staged), snapshot(c.staged))
		web := snapshot(c.staged).VirtualServers["web"]
		for _, d := range directors {
			clusterstub.Respond(t, d, "virtual-servers/web", spec.NewObject(web.Spec, web.Status))
		}
		l := NewLog(cluster)
		l.keepers[c.keeper] = snapshot(true)
		if got := l.isStagedElsewhere(t.Context(), deleted(update("v1"))); got != c.want {
			t.Errorf("%t, want %t", got, c.want)
		}
	})
}

func TestReleasedServerAwaitsAnHeirAndSoDoesItsGroup(t *testing.T) {
	for _, released := range []bool{true, false} {
		s := st.Snapshot(st.State(st.Owned(server1.Kind, server1.Key, spec.Ownership{Released: released})))
		for _, m := range []spec.MissedChange{{Kind: server1.Kind, Key: server1.Key}, {Kind: spec.KindRealServerGroup, Key: "web"}} {
			if got := awaitsHeir(s, m); got != released {
				t.Errorf("%s: %t, want %t", m.Object(), got, released)
			}
		}
	}
}
