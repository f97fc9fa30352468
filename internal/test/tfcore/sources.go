package tfcore

import (
	"context"
	"slices"
)

// Source stands for a slow data source. It only orders operations: timestamp() makes a value unknown.
type Source struct {
	// User is the resource or the local value that refers to it, as TYPE.LABEL or local.NAME.
	User string
	// Deferred means that the apply reads it instead of the plan, as in a module whose depends_on has a change.
	Deferred bool
	// Read returns once the source has responded. Until then, it counts toward Parallelism.
	Read func(context.Context)
}

// SetSources replaces the data sources of later plans.
func (w *Workspace) SetSources(sources ...Source) { w.sources = sources }

// reading is a source in a graph.
type reading struct {
	*task
	user string
}

// scheduleReads adds either the deferred sources or the others to a graph.
func (p *process) scheduleReads(ctx context.Context, g *graph, sources []Source, deferred bool) (all []reading) {
	for _, s := range sources {
		if s.Deferred != deferred {
			continue
		}

		t := p.schedule(ctx, g, "the source of "+s.User, func() error {
			s.Read(ctx)
			return nil
		})
		all = append(all, reading{t, s.User})
	}
	return all
}

// waitForReads makes a task of a resource wait for the sources that the resource refers to, directly or not.
func (t *task) waitForReads(r *resource, reads []reading) {
	for _, read := range reads {
		if read.user == r.name || slices.Contains(r.referents, read.user) {
			t.waitFor(read.task)
		}
	}
}
