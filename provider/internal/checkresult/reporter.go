package checkresult

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

const (
	// firstPause doubles after each read. Most checks end within milliseconds.
	firstPause = 2 * time.Millisecond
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
	budget budget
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

	// A failure is read again too, because older agents do not say that it predates the write.
	if seen.has(pending) || seen.has(failed) {
		r.await(ctx, w, seen)
	}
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

// await reads the results at least once, and then until none is pending or the apply has waited long enough.
func (r *Reporter) await(ctx context.Context, w Write, seen byDirector) {
	w.refresh(ctx, seen)
	if !seen.has(pending) {
		return
	}

	deadline := r.budget.begin()
	defer r.budget.end()

	for pause := firstPause; seen.has(pending) && time.Now().Before(deadline); pause *= 2 {
		if !goroutine.Sleep(ctx, min(pause, time.Until(deadline))) {
			return
		}
		w.refresh(ctx, seen)
	}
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
