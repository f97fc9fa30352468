package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/moves"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// maxCheckAge is how long a failover relies on its check of the successor.
const maxCheckAge = time.Second

// maxConfirmWait is how long a request waits for the result of a move. Hooks may outlast the timeouts of the API and of
// proxies before it, so the response then reports a move that is still being confirmed.
const maxConfirmWait = 20 * time.Second

// routers exposes VRRP failovers and holds to the API, and translates their errors.
type routers struct{ *Agent }

func (r routers) Failover(ctx context.Context, name string) error {
	departure, err := r.resign(ctx, name, rules.Failover)
	if err != nil {
		return err
	}

	ctx, cancel := context.WithTimeout(ctx, maxConfirmWait)
	defer cancel()
	if result := departure.Await(ctx); result.Failed() {
		return &httpapi.Conflict{Reason: result.Failure(name)}
	}
	return nil
}

// resign moves the VIPs of an instance to another director.
func (r routers) resign(ctx context.Context, name string, cause rules.Cause) (*moves.Departure, error) {
	if err := r.requireSuccessor(ctx, name, cause); err != nil {
		return nil, err
	}
	checked := time.Now()
	caveat := r.sys.Gate.UncheckedLag(ctx, name)

	r.sys.Learner.AwaitSuccessor(ctx)
	moved := r.sys.PrepareMove(ctx, func(instance string) bool { return instance == name })
	defer moved()

	// The transfer of connections takes seconds, in which a backup may have failed, or returned without being ready.
	if time.Since(checked) > maxCheckAge {
		if err := r.requireSuccessor(ctx, name, cause); err != nil {
			return nil, err
		}
	}

	// The waits above also end when the caller gives up, and the VIPs must not move then.
	if err := ctx.Err(); err != nil {
		return nil, err
	}

	departure := r.sys.Probation.Depart(name, caveat)
	err := r.sys.Engine.Failover(ctx, name)

	// A failover continues without its caller, and then still has to be confirmed.
	if err != nil && ctx.Err() == nil {
		departure.Abandon()
	}

	// A suspended failover that resumes during a shutdown may be the shutdown's own.
	if cause == rules.Failover && !r.sys.Shutdown.Begun.Load() {
		r.sys.Failovers.Begun(name)
	}
	return departure, asConflict(err, name)
}

func (r routers) requireSuccessor(ctx context.Context, name string, cause rules.Cause) error {
	if reason := r.sys.Gate.AwaitSuccessor(ctx, name, cause); reason != "" {
		return &httpapi.Conflict{Reason: fmt.Sprintf("no other director is ready for VRRP instance %q, so it stays active here (%s); "+
			"to hand it over anyway, stop the agent", name, reason)}
	}
	return nil
}

func (r routers) EndFailover(name string) error {
	r.sys.Probation.Reinstate(name)
	return asConflict(r.sys.Engine.EndFailover(name), name)
}

func (r routers) Hold(name string, atMost time.Duration) error {
	if err := r.sys.Engine.Hold(name, atMost); err != nil {
		return asConflict(err, name)
	}

	// If the hold is about to expire and no advert arrives, the monitor has to extend it.
	interval := r.sys.Store.Desired().VRRPInstances[name].AdvertisementInterval.Std()
	time.AfterFunc(max(0, atMost/2-2*interval), func() { r.sys.Monitor.ExpectAdverts(name, 2*interval) })
	r.sys.Monitor.WatchHold(name, r.sys.Engine)

	return nil
}

func (r routers) EndHold(name string) { r.sys.Engine.EndHold(name) }

// resumer implements readiness.Failovers.
type resumer struct {
	*vrrp.Engine
	routers routers
}

func (r resumer) Resume(ctx context.Context, name string) {
	log := r.routers.sys.Log.With("instance", name)
	log.Info("resuming the failover, because a successor has recovered")

	if _, err := r.routers.resign(ctx, name, rules.Failover); err != nil {
		log.Warn("could not resume the failover", "error", err)
	}
}

func asConflict(err error, name string) error {
	switch {
	case errors.Is(err, vrrp.ErrNobodyTookOver):
		return &httpapi.Conflict{Reason: fmt.Sprintf("no director took over VRRP instance %q: no adverts arrived from another router, "+
			"so it is active here again; check that another director has the instance and receives this director's adverts", name)}
	case errors.Is(err, vrrp.ErrActive):
		return &httpapi.Conflict{Reason: fmt.Sprintf("VRRP instance %q is active here, so it cannot be held back: "+
			"hold the others and change this director last", name)}
	case errors.Is(err, vrrp.ErrNotRunning):
		return &httpapi.Conflict{Reason: fmt.Sprintf("VRRP instance %q is not running: try again", name)}
	}
	return err
}

// anycast exposes anycast failovers to the API.
type anycast struct{ *Agent }

// Failover implements httpapi.Failovers.
func (a anycast) Failover(ctx context.Context, name string) error {
	ctx, cancel := context.WithTimeout(ctx, longestFailover)
	defer cancel()
	return a.sys.Announcer.FailoverIf(ctx, name, func(state spec.AnycastState) error {
		if reason := a.sys.Gate.WithdrawalObstacle(ctx, name, state); reason != "" {
			return &httpapi.Conflict{Reason: fmt.Sprintf("no other director would serve anycast address %q as well as this one, "+
				"so it keeps the address (%s); to withdraw it anyway, stop the agent", name, reason)}
		}
		return nil
	})
}

// longestFailover is shorter than the API's request timeout.
const longestFailover = 90 * time.Second

// EndFailover implements httpapi.Failovers.
func (a anycast) EndFailover(name string) error {
	a.sys.Announcer.EndFailover(name)
	return nil
}
