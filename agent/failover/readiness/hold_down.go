package readiness

import (
	"maps"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A hold-down starts at minHoldDown, and doubles for a yield that follows within calmFactor times the previous one.
const (
	minHoldDown, maxHoldDown = 15 * time.Second, 8 * time.Minute
	calmFactor               = 4
)

// holdDowns damps VIPs that this director has yielded. Until a hold-down expires, the director does not yield them again.
// If it could not serve, it does not take them back from a working holder either. The zero value is ready to use.
type holdDowns struct {
	mu  sync.Mutex
	all map[spec.Subject]holdDown
}

// holdDown runs for its duration, is then remembered so that the next one doubles, and is forgotten after calmFactor
// times its duration.
type holdDown struct {
	since time.Time
	lasts time.Duration
	// failed means that the director yielded because it could not serve.
	failed bool
}

// begin starts a hold-down, and returns false if one is running.
func (h *holdDowns) begin(group spec.Subject, failed bool) bool {
	h.mu.Lock()
	defer h.mu.Unlock()

	maps.DeleteFunc(h.all, func(_ spec.Subject, d holdDown) bool { return time.Since(d.since) >= calmFactor*d.lasts })
	last := h.all[group]
	if time.Since(last.since) < last.lasts {
		return false
	}

	if h.all == nil {
		h.all = map[spec.Subject]holdDown{}
	}
	h.all[group] = holdDown{
		since:  time.Now(),
		lasts:  min(max(minHoldDown, 2*last.lasts), maxHoldDown),
		failed: failed,
	}
	return true
}

// ends returns until when the director does not yield a group again, and does not take it back. Either may be zero.
func (h *holdDowns) ends(group spec.Subject) (ofYield, ofReturn time.Time) {
	if h == nil {
		return ofYield, ofReturn
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	d := h.all[group]
	if time.Since(d.since) < d.lasts {
		ofYield = d.since.Add(d.lasts)
	}
	if d.failed {
		ofReturn = ofYield
	}
	return ofYield, ofReturn
}

// groupOf returns what moves together with an object.
func groupOf(s *spec.Snapshot, object spec.Subject) spec.Subject {
	if object.Kind == spec.KindVRRPInstance {
		return spec.GroupKey(object.Name, s.VRRPInstances[object.Name].Spec)
	}
	return object
}
