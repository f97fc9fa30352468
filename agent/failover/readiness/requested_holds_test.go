package readiness

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type fakeHold struct{ ended atomic.Bool }

func (h *fakeHold) Held(string) bool { return !h.ended.Load() }
func (h *fakeHold) EndHold(string)   { h.ended.Store(true) }

func TestRequestedHoldEndsOnlyIfNoDirectorIsLeftToServe(t *testing.T) {
	t.Parallel()
	changed := func(state spec.InstanceState) *spec.Snapshot {
		return director(setup{state: state, priority: 150, server: healthy})
	}
	unchanged := func(state spec.InstanceState) *spec.Snapshot {
		s := changed(state)
		editInstance(s, func(v *instanceObject) { v.Spec.VirtualRouterID = 50 })
		return s
	}
	const active, backup, fault = spec.InstanceActive, spec.InstanceBackup, spec.InstanceFault
	for name, c := range map[string]struct {
		others serving.Cluster
		ends   bool
	}{
		"the holder is slow, but works":    {serving.Cluster{"d2": unchanged(active)}, false},
		"it is in fault":                   {serving.Cluster{"d2": unchanged(fault)}, true},
		"it does not respond":              {serving.Cluster{"d2": nil}, false},
		"it restarts with the change":      {serving.Cluster{"d2": changed(backup)}, false},
		"the change has put it in fault":   {serving.Cluster{"d2": changed(fault)}, false},
		"a third director is held too":     {serving.Cluster{"d2": unchanged(fault), "d3": changed(backup)}, true},
		"a third director has taken over":  {serving.Cluster{"d2": unchanged(fault), "d3": changed(active)}, false},
		"a third director lacks the edit":  {serving.Cluster{"d2": unchanged(fault), "d3": unchanged(backup)}, false},
		"a third director is not readable": {serving.Cluster{"d2": unchanged(fault), "d3": nil}, false},
		"there is no partner":              {serving.Cluster{}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			m := completeMonitor(&Monitor{Sources: sourcesOf(changed(backup), nil, connsync.State{})})
			m.Others = func(context.Context) serving.Cluster { return c.others }
			go m.watchHolds(t.Context())

			hold := &fakeHold{}
			m.WatchHold("web", hold)
			if time.Sleep(time.Second); hold.ended.Load() != c.ends {
				t.Errorf("%s: the hold has ended: %t", name, hold.ended.Load())
			}
		})
	}
}
