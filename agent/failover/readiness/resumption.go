package readiness

import (
	"cmp"
	"context"
	"maps"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A director that has failed over takes the VIPs back from a failing successor. If that one may only be overloaded, or a
// tracker has lowered its priority, the operator's request is suspended, and resumes when a successor has recovered. After any other failure it ends.

// resumeTimeout allows for the transfer of the newest connections. The other objects wait meanwhile.
const resumeTimeout = 8 * time.Second

// suspension is why a failover is suspended. The zero value means that it is not.
type suspension int

const (
	forOverload suspension = iota + 1
	forTrackers
)

// Failovers are the operator's requests.
type Failovers interface {
	// Recalled and EndFailover are the methods of vrrp.Engine.
	Recalled(instance string) bool
	EndFailover(instance string) error
	// Resume repeats a request.
	Resume(ctx context.Context, instance string)
}

func (y *Yielder) isRecalled(object spec.Subject) bool {
	return object.Kind == spec.KindVRRPInstance && y.Failovers.Recalled(object.Name)
}

func (y *Yielder) forgetSuspensions() {
	if y.suspended == nil {
		y.suspended = map[string]suspension{}
	}
	maps.DeleteFunc(y.suspended, func(instance string, _ suspension) bool { return !y.Failovers.Recalled(instance) })
}

// resumeFailover ends or resumes the failover of a recalled instance, or returns why it stays suspended.
func (y *Yielder) resumeFailover(ctx context.Context, f facts, instance string, moves *sync.WaitGroup) rules.Decision {
	r := f.rank(spec.KindVRRPInstance.Named(instance))
	if own, _ := r.Own(); !own.Active {
		return rules.Decision{}
	}

	y.suspended[instance] = cmp.Or(y.suspended[instance], suspensionFor(r))
	if y.suspended[instance] == 0 {
		_ = y.Failovers.EndFailover(instance) // an instance that does not run has no failover
		return rules.Decision{}
	}

	f.awaitsTrackers = y.suspended[instance] == forTrackers
	c := f.request(instance, rules.Resumption)
	if c.isDue() {
		moves.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, resumeTimeout)
			defer cancel()
			y.Failovers.Resume(ctx, instance)
		})
		return c.Decision
	}

	c.Rule = cmp.Or(c.Rule, spec.RuleHeld)
	c.Detail = cmp.Or(c.Detail, "no backup is available") + "; the manual failover resumes afterward"
	c.Fix = spec.FixByRunning("to keep the VIPs on "+f.own.Name+", run there", "lvs-agent failover --undo "+instance)
	c.Failover = spec.Step{} // it belongs to the replaced fix
	return c.Decision
}

// suspensionFor returns the failure of a successor from which it may recover.
func suspensionFor(r rules.Ranking) suspension {
	own, _ := r.Own()
	isOverloaded := func(s rules.Standing) bool {
		return s.MayBeOverloaded() && s.SeeksSuccessor() && s.FailedTakeover == ""
	}
	isOutweighed := func(s rules.Standing) bool {
		return s.IsOutweighedBy(own.Member) && !s.HasStopped() && s.FailedTakeover == ""
	}

	switch {
	case len(r.Others(isOverloaded)) > 0:
		return forOverload
	case len(r.Others(isOutweighed)) > 0:
		return forTrackers
	}
	return 0
}
