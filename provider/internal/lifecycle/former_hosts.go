package lifecycle

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

// Election describes an object in which every host that runs it competes for the VIPs, with or without Terraform.
type Election[Spec any] struct {
	// Active reports whether a director holds the VIPs of an object.
	Active func(s *spec.Snapshot, key string) bool
	// Strands reports whether a host that keeps an old spec would become active beside the directors that get the new ones.
	Strands func(left Spec, after map[string]Spec) bool
	// Runs reports whether the host with a status has the object.
	Runs func(s *spec.Status, key string) bool
}

// rejectStranding fails a plan that would cause a split brain with a former host: one that the provider block no longer has, but
// that still runs the object. The provider cannot reach that host, so it asks the directors that knew it as a partner.
func (r *clusterResource[Spec, State, M]) rejectStranding(ctx context.Context, diags *diag.Diagnostics, prior, plan M,
	o ownership.Owner,
) {
	if r.kind.Election == nil || !r.cluster.Verify {
		return
	}

	after := map[string]Spec{}
	for _, name := range plan.Placement().DirectorNames() {
		after[name] = plan.ToSpec(name)
	}

	// A director that only has a new name in the provider block has not been removed.
	remaining, removed := r.cluster.Find(prior.Placement().DirectorNames())
	if len(removed) <= len(r.renamedDirectors(ctx, prior, o)) {
		removed = nil
	}

	// A director that lacks the object may have got the endpoint of a new host, while the old one still runs.
	suspects := slices.Clone(removed)
	for _, d := range remaining {
		if status := prior.Placement().StatusOn(d.Name); status != nil && status.State == placement.Missing {
			suspects = append(suspects, d.Name)
		}
	}

	object := r.kind.specKind().Named(prior.Key())
	for _, name := range suspects {
		if !r.kind.Election.Strands(prior.ToSpec(name), after) {
			continue
		}

		host := r.findFormerHost(ctx, remaining, name, prior.Key())
		r.reportStranded(diags, object, name, host, slices.Contains(removed, name))
	}
}

// reportStranded reports a former host that would no longer accept the adverts of an object. wasRemoved is false if its name
// now refers to another host.
func (r *Run) reportStranded(diags *diag.Diagnostics, object spec.Subject, name string, host formerHost, wasRemoved bool) {
	consequence := fmt.Sprintf("After this change it could no longer exchange adverts with the members of %s, and would take "+
		"the VIPs beside them (split brain).", object)
	procedure := fmt.Sprintf("Keep that host in the provider block for one more apply, and remove %s only from members. "+
		"Remove it from the provider block afterward.", name)
	if !wasRemoved {
		procedure = fmt.Sprintf("Add the new host under another name, and remove %s from members while it has its old endpoint.", name)
	}

	// An apply plans each change again, when its first writes have already replaced the partners.
	unknown := wasRemoved && !host.known && !r.cluster.HasWritten()
	switch {
	case host.runsObject:
		diags.AddError("Former Director "+name+" Is Still Running", fmt.Sprintf("The host that was director %s still runs the "+
			"object. %s\n\n%s\n\n%s", name, consequence, procedure, diagnostic.VerifyHint))

	case unknown:
		diags.AddError("Former Director "+name+" May Still Be Running", fmt.Sprintf("No director can tell whether %s still runs "+
			"the object. %s\n\n%s If it is down, also set on_unreachable = \"warn\" for that apply.\n\n%s",
			name, consequence, procedure, diagnostic.VerifyHint))

	case wasRemoved && host.unreachable != "":
		// This is only a warning, so that a failed host can be replaced.
		diags.AddWarning("Former Director "+name+" Must Stay Off", fmt.Sprintf("The other directors cannot read %s (%s), so "+
			"the plan assumes that its agent is stopped for good. If it is not, do not apply this plan. %s\n\n%s",
			name, host.unreachable, consequence, procedure))
	}
}

// formerHost is what the directors report about one of their partners.
type formerHost struct {
	known, runsObject bool
	// unreachable is why none of them can read it, or "".
	unreachable string
}

// findFormerHost asks directors about a partner, by the name and the endpoint that it had at the last apply.
func (r *clusterResource[Spec, State, M]) findFormerHost(ctx context.Context, directors []*cluster.Director,
	name, key string,
) (host formerHost) {
	reports := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (formerHost, error) {
		s, err := d.Snapshot(ctx)
		if err != nil {
			return formerHost{}, err
		}
		view, err := d.Client.Cluster(ctx)
		if err != nil {
			return formerHost{}, err
		}

		// The first entry is the director itself.
		for _, partner := range view.Directors[1:] {
			if partner.Name != name && partner.Endpoint != s.Partners[name] {
				continue
			}
			if partner.Status == nil {
				return formerHost{known: true, unreachable: partner.Error}, nil
			}
			return formerHost{known: true, runsObject: r.kind.Election.Runs(partner.Status, key)}, nil
		}
		return formerHost{}, nil
	}).Values()

	// One director that can read the host outweighs those that cannot.
	for _, director := range slices.Sorted(maps.Keys(reports)) {
		switch report := reports[director]; {
		case report.known && report.unreachable == "":
			return report
		case report.known:
			host = report
		}
	}
	return host
}
