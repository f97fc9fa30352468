package lifecycle

import (
	"context"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// addReadWarnings adds the warnings that the snapshots led to.
func (r *clusterResource[Spec, State, M]) addReadWarnings(diags *diag.Diagnostics, m M,
	seen map[string]observation[Spec],
) {
	var c diagnostic.List
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		var texts []string
		for _, w := range r.kind.render(m, seen[name].warnings) {
			texts = append(texts, w.Detail)
		}
		if texts != nil {
			c.Add(name, path.Empty(), joinSentences(texts...))
		}
	}
	c.AddWarnings(diags, r.kind.Title+" Needs Attention", "")
}

// addOutageWarning warns of an object that does not serve its clients. It uses the snapshots that Read has fetched.
func (r *clusterResource[Spec, State, M]) addOutageWarning(ctx context.Context, diags *diag.Diagnostics, m M,
	targets []*cluster.Director, seen cluster.Outcomes[observation[Spec]],
) {
	if r.kind.Outage == nil {
		return
	}

	snapshots := serving.Cluster{}
	for name, s := range cluster.Snapshots(ctx, targets) {
		snapshots[name] = s.Value

		// After a partial rename, a director has the object under another key, and cannot be judged by this one.
		if key := seen[name].Value.key; key != "" && key != m.Key() {
			snapshots[name] = nil
		}
	}

	var condition string
	var w spec.Warning
	judge := func(j *serving.Judge) { condition, w = r.kind.Outage(j, m.Key()) }
	r.judge.use(snapshots, judge)
	if w.Code == spec.WarningSplitBrain {
		r.secondRead.judge.use(r.secondRead.update(ctx, r.cluster, snapshots), judge)
	}
	if condition == "" {
		return
	}

	// Terraform merges warnings with the same summary, so the summary names the object.
	for _, shown := range r.kind.render(m, spec.Warnings{w}) {
		diags.AddWarning(r.kind.Title+" "+m.Key()+" "+condition, shown.Detail)
	}
}

// addFailureWarning warns of an object that fails on every director that has it. A single director cannot detect that,
// because it knows only itself.
func (r *clusterResource[Spec, State, M]) addFailureWarning(diags *diag.Diagnostics,
	seen map[string]observation[Spec],
) {
	var c diagnostic.List
	var consequence string
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		o := seen[name]
		if !o.exists {
			continue
		}
		if o.failure == "" {
			return
		}

		c.Add(name, path.Empty(), o.failure)
		consequence = o.consequence
	}
	c.AddWarnings(diags, r.kind.Title+" Fails on Every Director", consequence)
}
