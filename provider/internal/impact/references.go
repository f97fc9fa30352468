package impact

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// target is an object that the plan deletes or refers to. Terraform may plan either side first.
type target struct {
	// title is the name of its kind in summaries. It is set with deletedOn.
	title     string
	deletedOn []string
	// referrers has the objects that refer to it after the plan, by director.
	referrers map[string][]spec.Subject
	// isLoss is set once it has been added to the plan's losses.
	isLoss bool
}

// AddDelete records that the plan deletes an object from a director.
func (p *Plan) AddDelete(director string, object spec.Subject, title string) {
	if !object.Kind.IsReferable() {
		return
	}
	defer p.touch()()

	t := p.target(object)
	t.title = title
	t.deletedOn = append(t.deletedOn, director)
}

// AddReferences records what an object on a director refers to after the plan.
func (p *Plan) AddReferences(director string, from spec.Subject, targets []spec.Subject) {
	defer p.touch()()

	for _, object := range targets {
		t := p.target(object)
		if !slices.Contains(t.referrers[director], from) {
			t.referrers[director] = append(t.referrers[director], from)
		}
	}
}

// CheckReferences adds a loss for each of these objects that the plan both deletes and refers to, and returns the
// warnings that are due.
func (p *Plan) CheckReferences(ctx context.Context, objects []spec.Subject) diag.Diagnostics {
	defer p.touch()()

	found := false
	for _, object := range objects {
		t := p.targets[object]
		if t == nil || t.isLoss || len(p.stillUsed(object)) == 0 {
			continue
		}

		t.isLoss, found = true, true
		p.losses = append(p.losses, func() diag.Diagnostics { return p.stillUsed(object) })
	}

	if !found {
		return nil
	}
	return p.collect(ctx)
}

func (p *Plan) target(object spec.Subject) *target {
	if p.targets[object] == nil {
		p.targets[object] = &target{referrers: map[string][]spec.Subject{}}
	}
	return p.targets[object]
}

// stillUsed warns of the directors on which an object is deleted while others refer to it. The caller holds mu.
func (p *Plan) stillUsed(object spec.Subject) (diags diag.Diagnostics) {
	t := p.targets[object]

	var list diagnostic.List
	for _, director := range t.deletedOn {
		if referrers := t.referrers[director]; referrers != nil && !p.isKept(director, object) {
			list.Add(director, path.Empty(), fmt.Sprintf("unless another resource takes it over, this plan deletes %s, but it %s",
				object, spec.DescribeReferrers(object, referrers)))
		}
	}

	list.AddWarnings(&diags, fmt.Sprintf("A Resource Gives Up %s %s While It Is in Use", t.title, object.Name), fmt.Sprintf(
		". Keep the object, or remove the reference. Unlike a literal name, lvs_%s.….name follows a rename.", string(object.Kind)))
	return diags
}

// isKept reports whether references to an object stay valid on a director although its resource gives it up there.
func (p *Plan) isKept(director string, object spec.Subject) (kept bool) {
	id := cluster.ObjectID{Kind: object.Kind, Key: object.Name}
	if _, proposed := p.state.Proposal(id).On[director]; proposed {
		return true
	}

	wants := func(d *plan.Director) bool {
		_, wanted := d.Wanted[id]
		return wanted
	}

	p.state.Update(func(all plan.Directors) {
		// The director updates the references to an object that a new resource takes over under another name.
		hasHeir := wants(all.On(director)) || all.On(director).PlannedName(id).Succeeds
		// An anycast address may name the peers of other directors.
		isPeerElsewhere := object.Kind == spec.KindBGPPeer && slices.ContainsFunc(slices.Collect(maps.Values(all)), wants)

		kept = hasHeir || isPeerElsewhere
	})
	return kept
}
