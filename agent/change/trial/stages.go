package trial

import (
	"context"
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// reviewInterval is how often stages are checked for completion and expiry.
	reviewInterval = 2 * housekeeping.Interval
	// abandonedAfter is when a stage stops waiting for the rest of its plan, and ends as soon as the new form can serve.
	abandonedAfter = 10 * time.Minute
)

// Run ends the stages that no write ends, until the context is canceled.
func (v *Verifier) Run(ctx context.Context) error {
	for {
		select {
		case <-ctx.Done():
			return nil
		case now := <-housekeeping.Next(reviewInterval):
			v.ReviewStages(ctx, now)
		}
	}
}

// ReviewStages ends the stages that wait for no write and can serve, and rolls back those that have expired.
func (v *Verifier) ReviewStages(ctx context.Context, now time.Time) {
	for name, stage := range v.Store.Desired().Stages {
		awaitsWrite := stage.Blocked == "" && !v.arrived.has(name)
		abandoned := now.Sub(stage.Since).Abs() >= abandonedAfter
		if !awaitsWrite || abandoned {
			v.review(ctx, name, now)
		}
	}
}

// previousForm returns the running state of a staged virtual server, without the servers that joined it.
func previousForm(stored spec.Desired, name string) spec.Desired {
	d := staging.Effective(stored).Of(name)
	d.RealServers[name] = stored.Stages[name].Servers
	return d
}

// reviewArrived reviews a stage that awaits no more writes. Its apply is about to succeed, so if the servers happen to be
// down or drained now, the periodic review takes over.
func (v *Verifier) reviewArrived(ctx context.Context, name string) {
	if _, staged := v.Store.Desired().Stages[name]; staged {
		v.arrived.add(name)
	} else {
		v.arrived.remove(name)
	}

	v.review(ctx, name, time.Now())
}

// review ends a stage if the stored form can serve, or if the time is up and the edit can be rolled back.
func (v *Verifier) review(ctx context.Context, name string, now time.Time) {
	for ctx.Err() == nil {
		err := v.reviewOnce(ctx, name, now)
		if errors.Is(err, ErrStale) {
			continue
		}
		if err != nil {
			v.Log.Error("staged change could not be ended; trying again", "virtual_server", name, "error", err)
		}
		return
	}
}

// reviewOnce is one attempt of review. It returns ErrStale if the service has changed meanwhile.
func (v *Verifier) reviewOnce(ctx context.Context, name string, now time.Time) error {
	stored := v.Store.Desired()
	stage, staged := stored.Stages[name]
	if !staged {
		return nil
	}

	// What was rolled back had passed its trial, so only a write, which traffic confirms, may put it into effect again.
	rejected := stage.RolledBack && !staging.Redundant(stored, name)
	if !rejected && v.complete(ctx, stored, name) {
		return v.endStage(stored, name, staging.Finish)
	}

	// No timer may stop a served service, so a stage that cannot be rolled back stays beyond its deadline.
	if now.Before(stage.Deadline()) || !staging.Reversible(stored, name) {
		return nil
	}

	v.Log.Warn("staged change expired", "virtual_server", name)
	return v.endStage(stored, name, staging.Expire)
}

// endStage stores the changes that end a stage, or returns ErrStale if the service is no longer as it was reviewed.
func (v *Verifier) endStage(reviewed spec.Desired, name string, end func(spec.Desired, string, time.Time) []spec.Change) error {
	stale := false
	_, err := v.Store.Update(func(d spec.Desired) ([]spec.Change, error) {
		stale = change{name, reviewed, d}.invalidatesTrial()
		if stale {
			// Unlike an error, an empty update waits until the newer state is readable.
			return nil, nil
		}
		return end(d, name, time.Now()), nil
	})
	switch {
	case err != nil:
		return err
	case stale:
		return ErrStale
	}

	v.afterWrite(name, true)
	return nil
}

// complete reports whether the stored form of a staged virtual server can take over.
func (v *Verifier) complete(ctx context.Context, stored spec.Desired, name string) bool {
	c := change{name, previousForm(stored, name), stored}
	if c.strandsVIP() || len(staging.Misfits(stored, name)) > 0 || v.tryDirectRouting(ctx, c) != nil {
		return false
	}

	// The previous form may be down only for a moment, which must not let a form take over that serves no client either.
	keep := max(impaired, v.levelOf(c.from, name))
	if needsQuorum(stored, name) {
		keep = max(keep, onBackups)
	}

	c = c.eligibleAt(keep)
	needed, _ := c.neededWeights(keep)
	results := v.Checks.TryServers(ctx, c.to, name)
	trial := count(results, c.to.RealServers[name], goal{weight: needed, wholeRound: true})
	if trial.weight < needed || v.tryPath(ctx, c, trial.passing) != nil {
		return false
	}

	// Clients may have connected during the trial.
	return v.tryDirectRouting(ctx, c) == nil
}

// afterWrite logs the start or the end of a stage, and forgets one that has ended.
func (v *Verifier) afterWrite(name string, wasStaged bool) {
	switch _, staged := v.Store.Desired().Stages[name]; {
	case staged && !wasStaged:
		v.Log.Info("change staged", "virtual_server", name)
	case wasStaged && !staged:
		v.arrived.remove(name)
		v.Log.Info("staged change ended", "virtual_server", name)
	}
}
