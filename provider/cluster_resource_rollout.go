package provider

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// rollOut writes a change to the directors that keep the object and deletes it from the former ones, as the strategy of
// its kind says. skipped are the unreachable directors that keep the prior spec.
func (r *clusterResource[Spec, State, M]) rollOut(ctx context.Context, m, prior M, o owner, keep, former []*director,
	skipped []string,
) rolloutResult[Spec] {
	change := rolloutChange[Spec]{
		cluster: r.cluster, id: r.kind.id(m.key()), keep: keep, drop: former, want: m.toSpec, skipped: map[string]Spec{},
		current: func(ctx context.Context) map[string]Spec {
			return r.kind.readAll(ctx, slices.Concat(keep, former), m.key())
		},
	}
	for _, name := range skipped {
		change.skipped[name] = prior.toSpec(name)
	}
	return runRollout(ctx, r.kind.rollout(ctx, change), rolloutWriter[Spec]{
		put: func(ctx context.Context, d *director, hold time.Duration) (Spec, error) {
			options := r.kind.updateOptions
			options.Hold = hold
			return r.putTo(m, o, options)(ctx, d)
		},
		delete: func(ctx context.Context, d *director) (spec.KeptReason, error) {
			return r.destroy(ctx, d, m.key(), o, client.DeleteOptions{Cascade: true, Plan: spec.AnyPlan})
		},
	})
}

func (r *clusterResource[Spec, State, M]) putTo(m M, o owner,
	options client.PutOptions,
) func(context.Context, *director) (Spec, error) {
	return func(ctx context.Context, d *director) (Spec, error) {
		return r.kind.put(ctx, d, m.key(), m.toSpec(d.name), r.putOptions(ctx, d, m.key(), o, options))
	}
}
