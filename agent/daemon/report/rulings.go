package report

import (
	"context"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/readiness"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The gate and the yielder log their own rulings. But neither decides on a director that does not try to preempt, so those
// rulings are looked up after the events that can change them.

// explainAfter lets an election finish, and limits the reads that a flapping check causes.
const explainAfter = 5 * time.Second

// loggedRulings has the results of the last lookup.
type loggedRulings map[rulingKey]bool

// rulingKey omits the evidence, which may change all the time. The fix distinguishes the cases of one rule.
type rulingKey struct {
	instance, holder, candidate, fix string
	rule                             spec.Rule
}

// logRulingsUntil returns true when end receives, or false when the context is done.
func (r *Reporter) logRulingsUntil(ctx context.Context, end <-chan time.Time, logged loggedRulings) bool {
	for {
		select {
		case <-ctx.Done():
			return false
		case <-end:
			return true
		case <-r.PlacementEvents():
			if goroutine.Sleep(ctx, explainAfter) && len(r.Running().VRRPInstances) > 0 {
				r.logRulings(ctx, logged)
			}
		}
	}
}

func (r *Reporter) logRulings(ctx context.Context, logged loggedRulings) {
	news := logged.lookUp(ctx, r.Yielder.Polled, r.Engine.Status())
	for _, instance := range slices.Sorted(maps.Keys(news)) {
		for _, ruling := range news[instance] {
			if passesByItself := ruling.Rule == spec.RulePriority && ruling.Fix == ""; !passesByItself {
				r.LogRuling(instance, ruling)
			}
		}
	}

	// A new ruling may be a passing one, such as the hold of a director that starts.
	if len(news) > 0 {
		r.Wake(system.PlacementEvent)
	}
}

// lookUp returns the rulings on this director that it has not logged yet.
func (l loggedRulings) lookUp(ctx context.Context, from readiness.Sources, instances map[string]spec.VRRPInstanceStatus) map[string][]spec.Ruling {
	cluster := serving.Cluster{}
	maps.Copy(cluster, from.Others(ctx))

	// Without another director, only a failover adds a ruling to those that the gate and the yielder log. That is
	// cheap to rule out, and a snapshot is expensive.
	hasFailedOver := func(s spec.VRRPInstanceStatus) bool { return s.Failover }
	if len(cluster) == 0 && !slices.ContainsFunc(slices.Collect(maps.Values(instances)), hasFailedOver) {
		clear(l)
		return nil
	}

	own := from.Self(ctx)
	if ctx.Err() != nil {
		return nil
	}
	cluster[""] = own
	return l.replace(own, rules.Explain(cluster))
}

// replace records the result of a lookup, and returns the rulings on this director that it has not logged yet.
func (l loggedRulings) replace(own *spec.Snapshot, all map[string][]spec.Explanation) map[string][]spec.Ruling {
	before := maps.Clone(l)
	clear(l)

	news := map[string][]spec.Ruling{}
	for instance, explanations := range all {
		for _, e := range explanations {
			key := rulingKey{instance, e.Holder, e.Candidate, e.Fix, e.Rule}
			l[key] = true

			isParty := e.Holder == own.Name || e.Candidate == own.Name
			isLogged := before[key] || e.Ruling == own.VRRPInstances[instance].Status.Ruling
			if isParty && !isLogged {
				news[instance] = append(news[instance], e.Ruling)
			}
		}
	}
	return news
}
