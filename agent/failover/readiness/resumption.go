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

// A director that has failed over takes the VIPs back from a failing successor. If that one may only be overloaded, the
// operator's request is suspended, and resumes when a successor has recovered. After any other failure it ends.

// resumeTimeout allows for the transfer of the newest connections. The other objects wait meanwhile.
const resumeTimeout = 8 * time.Second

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
		y.suspended = map[string]bool{}
	}
	maps.DeleteFunc(y.suspended, func(instance string, _ bool) bool { return !y.Failovers.Recalled(instance) })
}

// resumeFailover ends or resumes the failover of a recalled instance, or returns why it stays suspended.
func (y *Yielder) resumeFailover(ctx context.Context, f facts, instance string, moves *sync.WaitGroup) rules.Decision {
	r := f.rank(spec.KindVRRPInstance.Named(instance))
	if own, _ := r.Own(); !own.Active {
		return rules.Decision{}
	}

	mayRecover := func(s rules.Standing) bool {
		return s.MayBeOverloaded() && s.SeeksSuccessor() && s.FailedTakeover == ""
	}
	if !y.suspended[instance] && len(r.Others(mayRecover)) == 0 {
		_ = y.Failovers.EndFailover(instance) // an instance that does not run has no failover
		return rules.Decision{}
	}
	y.suspended[instance] = true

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
