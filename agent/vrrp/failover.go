package vrrp

import (
	"context"
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	// ErrNobodyTookOver reports that no other router took over, and that the instance is active again.
	ErrNobodyTookOver = errors.New("no router took over")
	// ErrNotRunning reports that there is no such instance, or that the engine is not running.
	ErrNotRunning = errors.New("no such VRRP instance is running")
)

// Failover makes an instance and its sync group hand the active role to another router. After that they do not preempt
// until the other router leaves, or until EndFailover.
//
// Failover returns when another router is active and the addresses are removed here, or immediately if the instance is not
// active. It returns ErrNobodyTookOver if no other router took over within twice Skew_Time. The failover continues even if
// ctx is canceled.
func (e *Engine) Failover(ctx context.Context, name string) error {
	return e.resign(ctx, name, election.Failover{}, "")
}

// Yield is Failover for a director that serves worse than another one. The instance may preempt again afterward.
func (e *Engine) Yield(ctx context.Context, name, reason string) error {
	return e.resign(ctx, name, election.Yield{}, "yielding: "+reason)
}

// Holding returns the active instances, and how long ago each won an election or received an advert from another active
// router.
func (e *Engine) Holding() map[string]time.Duration {
	e.mu.Lock()
	defer e.mu.Unlock()

	all := map[string]time.Duration{}
	for name, inst := range e.instances {
		if inst.state().State == spec.InstanceActive {
			all[name] = e.scheduler.Now() - time.Duration(inst.router.elected.Load())
		}
	}
	return all
}

// noteElection records a step in which this router won an election.
func (r *virtualRouter) noteElection(now time.Duration, ev election.Event, becameActive bool) {
	// An active router that receives an advert and stays active has won again. A split brain may last, so that counts at
	// most once a second.
	_, challenged := ev.(election.Advert)
	wonAgain := challenged && now-time.Duration(r.elected.Load()) > time.Second
	if !becameActive && !wonAgain {
		return
	}

	r.elected.Store(int64(now))
	r.onElected()
}

// resign passes a Failover or Yield event to an instance and its sync group, and waits for the outcome of each member.
func (e *Engine) resign(ctx context.Context, name string, ev election.Event, reason string) error {
	l, routers, reconciler := e.running(name)
	if len(routers) == 0 {
		return ErrNotRunning
	}

	outcome := make(chan spec.InstanceState, len(routers))
	l.Post(func() {
		for _, r := range routers {
			r.resigning = reason
			r.resign(l, ev, outcome)
		}
	})

	var failure error
	for range routers {
		select {
		case state := <-outcome:
			if state == spec.InstanceActive {
				failure = ErrNobodyTookOver
			}
		case <-l.Done():
			return ErrNotRunning
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}

	// The routers have only requested the removal of their addresses. The caller expects them to be gone.
	reconciler.reconcileNow()
	return failure
}

// EndFailover allows an instance and its sync group to preempt again after a Failover.
func (e *Engine) EndFailover(name string) error {
	l, routers, _ := e.running(name)
	if len(routers) == 0 {
		return ErrNotRunning
	}

	l.Post(func() {
		for _, r := range routers {
			r.recalled.Store(false)
			r.step(l, l.Now(), election.EndFailover{})
		}
	})
	l.Flush()
	return nil
}

// Recalled reports whether an instance is active because its successor has resigned or failed after a Failover. EndFailover
// clears that.
func (e *Engine) Recalled(name string) bool {
	e.mu.Lock()
	defer e.mu.Unlock()

	_, r := e.liveRouter(name)
	return r != nil && r.recalled.Load()
}

func (r *virtualRouter) noteRecall(before, after *spec.VRRPInstanceState) {
	if before.State != after.State {
		wasAway := before.State == spec.InstanceBackup && before.Failover
		r.recalled.Store(wasAway && after.State == spec.InstanceActive)
	}
}

// running returns the virtual routers of the instance and its sync group, with their event loop and reconciler. It returns
// nil if the instance is not running.
func (e *Engine) running(name string) (*eventLoop, []*virtualRouter, *addressReconciler) {
	e.mu.Lock()
	defer e.mu.Unlock()

	if e.loop == nil {
		return nil, nil, nil
	}
	return e.loop, e.groupRouters(name), e.reconciler
}

// resign is called on the event loop. outcome receives the state at the end of the failover.
func (r *virtualRouter) resign(l *eventLoop, ev election.Event, outcome chan<- spec.InstanceState) {
	r.outcomes = append(r.outcomes, outcome)
	if r.machine.State() == spec.InstanceActive {
		r.resignedActive = true
	}
	r.step(l, l.Now(), ev)
}

// reportFailoverOutcome notifies callers of Engine.Failover when the failover is complete.
func (r *virtualRouter) reportFailoverOutcome() {
	if len(r.outcomes) == 0 {
		return
	}
	if stillHasVIPs := r.machine.FailingOver() || r.pendingRelease != nil; stillHasVIPs {
		return
	}

	// A process that was stalled during the failover resumes as a backup that knows no active router. The next advert or
	// timeout shows whether another router has taken over.
	successorUnknown := r.machine.State() == spec.InstanceBackup && !r.machine.ActiveRouter().IsValid()
	if r.resignedActive && successorUnknown {
		return
	}

	r.resignedActive = false
	for _, outcome := range r.outcomes {
		outcome <- r.machine.State() // never blocks: each channel has room for its outcome
	}
	r.outcomes = nil
}
