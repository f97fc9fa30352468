package readiness

import (
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// rulings has the latest decisions against a move, by the role in which this director has asked, and by instance.
type rulings struct {
	mu     sync.Mutex
	byRole map[spec.InstanceState]map[string]spec.Ruling
}

// Ruling returns why an instance does not preempt or yield, or the zero value.
func (g *Gate) Ruling(instance string, s spec.VRRPInstanceState) spec.Ruling {
	// No round of the gate follows the end of a preemption immediately.
	if s.State != spec.InstanceActive && !s.WaitsOnlyToPreempt() {
		return spec.Ruling{}
	}

	g.rulings.mu.Lock()
	defer g.rulings.mu.Unlock()
	return g.rulings.byRole[s.State][instance]
}

// publish replaces the rulings of a role. Each role has one caller.
func (g *Gate) publish(role spec.InstanceState, decisions map[string]rules.Decision) {
	before, after := g.rulings.replace(role, decisions)

	for instance, r := range after {
		if r != before[instance] {
			g.Ruled(instance, r, r.Rule != before[instance].Rule)
		}
	}
	for instance := range before {
		if after[instance].Rule == "" {
			g.Ruled(instance, spec.Ruling{}, false)
		}
	}
}

func (rs *rulings) replace(role spec.InstanceState, decisions map[string]rules.Decision) (before, after map[string]spec.Ruling) {
	rs.mu.Lock()
	defer rs.mu.Unlock()

	before, after = rs.byRole[role], map[string]spec.Ruling{}
	for instance, d := range decisions {
		isImminent := d.Left > 0 && d.Left < minPoll
		if d.Outcome == rules.Move || d.Rule == "" || isImminent {
			continue
		}

		if d.Left > 0 {
			d.Until = steady(time.Now().Add(d.Left), before[instance].Until)
		}
		after[instance] = d.Ruling
	}

	if rs.byRole == nil {
		rs.byRole = map[spec.InstanceState]map[string]spec.Ruling{}
	}
	rs.byRole[role] = after
	return before, after
}

// steady keeps an expiry from changing with the duration of each round.
func steady(expiry, published time.Time) time.Time {
	if expiry.Sub(published).Abs() <= queryTimeout {
		return published
	}
	return expiry.Round(time.Second)
}
