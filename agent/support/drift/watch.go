package drift

import (
	"cmp"
	"context"
	"log/slog"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Watch counts, logs and publishes external changes. It reports each one when it is detected and when it is repaired. It is
// not safe for concurrent use.
type Watch struct {
	Counters *Counters
	Log      *slog.Logger
	// Message is logged for each change.
	Message string
	Publish func(...spec.Event)
	// Repair is the kind of the agent's own repairs. It defaults to spec.RepairReverted.
	Repair spec.RepairKind

	left []spec.Drift // drift that remained after the last pass
	open []reported   // drift that is not yet repaired
}

// reported is drift that was reported, with the policy at that time.
type reported struct {
	spec.Drift
	policy Policy
}

// repairOf is empty under the policy Report, because plans show such drift until an apply or another program repairs it.
func (w *Watch) repairOf(r reported) spec.RepairKind {
	if r.policy == Report {
		return ""
	}
	return cmp.Or(w.Repair, spec.RepairReverted)
}

// Notice reports new drift. fromApplied and fromDesired are the kernel's differences from the last applied state and from
// the desired state. A field that appears only in fromDesired is a pending write, not drift.
func (w *Watch) Notice(fromApplied, fromDesired []spec.Drift, policy Policy) {
	changed := make(map[spec.Drift]bool, len(fromApplied))
	for _, d := range fromApplied {
		changed[place(d)] = true
	}

	for _, d := range fromDesired {
		if !changed[place(d)] || slices.Contains(w.left, d) {
			continue
		}

		w.open = slices.DeleteFunc(w.open, func(old reported) bool { return place(old.Drift) == place(d) })
		w.open = append(w.open, reported{d, policy})
		w.report(d, policy)
	}
}

func (w *Watch) report(d spec.Drift, policy Policy) {
	w.Counters.Drifted(d.Field)
	w.Publish(d.Event(spec.EventDriftNoticed))

	attrs := append(spec.LogAttrs(d.Kind, d.Name, d.Server),
		slog.String("field", d.Field),
		slog.String("actual", d.Actual),
		slog.String("want", d.Want),
		slog.String("drift_policy", string(policy)),
	)
	w.Log.LogAttrs(context.Background(), slog.LevelWarn, w.Message, attrs...)
}

// Passed records the drift that remains in the objects that a pass examined. For reported drift that has disappeared,
// repaired distinguishes a repair, by any process, from drift that no longer applies.
func (w *Watch) Passed(examined func(spec.Drift) bool, left []spec.Drift, repaired func(spec.Drift) bool) {
	w.left = append(slices.DeleteFunc(w.left, examined), left...)

	w.open = slices.DeleteFunc(w.open, func(d reported) bool {
		gone := !slices.ContainsFunc(w.left, func(other spec.Drift) bool { return place(other) == place(d.Drift) })
		if gone && repaired(d.Drift) {
			w.Publish(d.RepairEvent(w.repairOf(d)))
		}
		return gone
	})
}

// place returns the location of a difference, without its values.
func place(d spec.Drift) spec.Drift {
	d.Actual, d.Want = "", ""
	return d
}
