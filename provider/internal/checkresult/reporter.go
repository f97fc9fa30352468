package checkresult

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/backoff"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

const (
	// resultWait is how long a whole apply waits for checks that may well pass. errorWait is how long it then waits for the
	// errors of those that get no connection, which costs a correct apply nothing.
	resultWait = 900 * time.Millisecond
	errorWait  = 4 * time.Second

	// firstPause doubles after each read. Most checks end within milliseconds.
	firstPause, longestPause = 2 * time.Millisecond, 250 * time.Millisecond
	// readTimeout keeps a director that has failed since the write from delaying the apply.
	readTimeout = time.Second
)

// Write is an object that an apply has just stored.
type Write struct {
	Object    spec.Subject
	Directors []*cluster.Director
	// Responses has the results in the responses to the write, by director. Read returns newer ones.
	Responses map[string]Results
	Read      func(context.Context, *cluster.Director) (Results, error)
}

// Reporter serves all resources of one apply, concurrently. The zero value is ready to use.
type Reporter struct {
	forResults, forErrors budget
	// stages has the names of the virtual servers with a real server that was staged, and so could not be judged.
	stages sync.Map
	// reported has the checks that already have a warning.
	reported sync.Map
}

// Report warns of the object's checks that pass on no director.
func (r *Reporter) Report(ctx context.Context, w Write) diag.Diagnostics {
	seen := byDirector(maps.Clone(w.Responses))
	if w.Object.Kind == spec.KindRealServer && r.endsStage(ctx, w, seen) {
		w.Read = readService(serviceOf(w.Object))
		w.refresh(ctx, seen)
	}

	if seen.has(pending) {
		w.refresh(ctx, seen)
	}

	w.await(ctx, seen, pending, &r.forResults, resultWait)
	w.await(ctx, seen, unresponsive, &r.forErrors, errorWait)
	return r.warnings(w.Object, seen)
}

// endsStage reports whether a real server has taken effect together with others, which it then has to report on.
func (r *Reporter) endsStage(ctx context.Context, w Write, seen byDirector) bool {
	service := serviceOf(w.Object)
	if seen.has(staged) {
		r.stages.Store(service, true)

		// A concurrent write may have ended the stage before it was recorded.
		w.refresh(ctx, seen)
		return false
	}

	_, wasStaged := r.stages.LoadAndDelete(service)
	return wasStaged
}

// await reads the results until no check has an interim outcome, or the apply has waited for that in total.
func (w Write) await(ctx context.Context, seen byDirector, interim outcome, b *budget, total time.Duration) {
	if !seen.has(interim) {
		return
	}

	deadline := b.begin(total)
	defer b.end()

	left := time.Until(deadline)
	if left <= 0 {
		return
	}

	results := wait.For{What: "the first check results of " + w.Object.String(), Directors: cluster.Names(w.Directors), Limit: left}
	polls := backoff.Doubling{First: firstPause, Max: longestPause}
	pause := polls.First

	// The caller warns of the checks that still have no result.
	_ = results.UntilWith(ctx, func() (bool, error) { return !seen.has(interim), nil }, func() bool {
		left := time.Until(deadline)
		if left <= 0 || !goroutine.Sleep(ctx, min(pause, left)) {
			return false
		}

		pause = polls.After(pause)
		w.refresh(ctx, seen)
		return true
	})
}

// refresh replaces the results of the directors that respond.
func (w Write) refresh(ctx context.Context, seen byDirector) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()
	maps.Copy(seen, cluster.InParallel(ctx, w.Directors, w.Read).Values())
}

func readService(name string) func(context.Context, *cluster.Director) (Results, error) {
	return func(ctx context.Context, d *cluster.Director) (Results, error) {
		service, err := d.Client.VirtualServers().Get(ctx, name)
		if err != nil {
			return nil, err
		}
		return OfService(name, service), nil
	}
}
