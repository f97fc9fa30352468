// Package planned carries out the moves of VIPs that an operator asks for: a failover, and the evacuation of a host that shuts
// down. Whether a successor is ready is decided by package readiness.
package planned

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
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

// Routers exposes VRRP failovers and holds to the API, and translates their errors.
type Routers struct{ sys *system.System }

// NewRouters returns the Routers of a director.
func NewRouters(s *system.System) Routers { return Routers{s} }

// Failover moves the VIPs of an instance to another director, and waits until that one is known to serve.
func (r Routers) Failover(ctx context.Context, name string) error {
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
func (r Routers) resign(ctx context.Context, name string, cause rules.Cause) (*moves.Departure, error) {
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

func (r Routers) requireSuccessor(ctx context.Context, name string, cause rules.Cause) error {
	if reason := r.sys.Gate.AwaitSuccessor(ctx, name, cause); reason != "" {
		return &httpapi.Conflict{Reason: fmt.Sprintf("no other director is ready for VRRP instance %q, so it stays active here (%s); "+
			"to hand it over anyway, stop the agent", name, reason)}
	}
	return nil
}

// EndFailover lets an instance preempt again.
func (r Routers) EndFailover(name string) error {
	r.sys.Probation.Reinstate(name)
	return asConflict(r.sys.Engine.EndFailover(name), name)
}

// Hold keeps a backup from becoming active for a limited time.
func (r Routers) Hold(name string, atMost time.Duration) error {
	if err := r.sys.Engine.Hold(name, atMost); err != nil {
		return asConflict(err, name)
	}

	// If the hold is about to expire and no advert arrives, the monitor has to extend it.
	interval := r.sys.Store.Desired().VRRPInstances[name].AdvertisementInterval.Std()
	time.AfterFunc(max(0, atMost/2-2*interval), func() { r.sys.Monitor.ExpectAdverts(name, 2*interval) })
	r.sys.Monitor.WatchHold(name, r.sys.Engine)

	return nil
}

// EndHold ends a hold early.
func (r Routers) EndHold(name string) { r.sys.Engine.EndHold(name) }

// Resumer implements readiness.Failovers.
type Resumer struct {
	*vrrp.Engine
	routers Routers
}

// NewResumer returns the Resumer of a director that has its VRRP engine.
func NewResumer(s *system.System) Resumer { return Resumer{s.Engine, NewRouters(s)} }

// Resume repeats a failover that was suspended for lack of a successor.
func (r Resumer) Resume(ctx context.Context, name string) {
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

// Anycast exposes anycast failovers to the API.
type Anycast struct{ sys *system.System }

// NewAnycast returns the Anycast of a director.
func NewAnycast(s *system.System) Anycast { return Anycast{s} }

// Failover implements httpapi.Failovers.
func (a Anycast) Failover(ctx context.Context, name string) error {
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
func (a Anycast) EndFailover(name string) error {
	a.sys.Announcer.EndFailover(name)
	return nil
}
