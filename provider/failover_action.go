package provider

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework-validators/actionvalidator"
	"github.com/hashicorp/terraform-plugin-framework-validators/setvalidator"
	"github.com/hashicorp/terraform-plugin-framework/action"
	"github.com/hashicorp/terraform-plugin-framework/action/schema"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/schema/validator"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type failoverAction struct{ clusterAction }

func newFailoverAction() action.Action {
	return &failoverAction{clusterAction{typeName: "lvs_failover", verb: "Fail Over"}}
}

type failoverModel struct {
	VRRPInstance   types.String `tfsdk:"vrrp_instance"`
	AnycastAddress types.String `tfsdk:"anycast_address"`
	Directors      types.Set    `tfsdk:"directors"`
	Undo           types.Bool   `tfsdk:"undo"`
}

func (*failoverAction) Schema(_ context.Context, _ action.SchemaRequest, resp *action.SchemaResponse) {
	resp.Schema = schema.Schema{
		MarkdownDescription: "Has the active director of a virtual router hand over without a gap and stay away " +
			"until the other one leaves, or this is undone. Or has directors leave an anycast address to the others.",
		Attributes: map[string]schema.Attribute{
			"vrrp_instance": schema.StringAttribute{Optional: true, MarkdownDescription: "Name of the VRRP instance. " +
				"Its sync group goes with it."},
			"anycast_address": schema.StringAttribute{Optional: true, MarkdownDescription: "Instead of `vrrp_instance`: name " +
				"of the anycast address."},
			"directors": schema.SetAttribute{ElementType: types.StringType, Optional: true,
				Validators: []validator.Set{setvalidator.SizeAtLeast(1)},
				MarkdownDescription: "With `anycast_address`: names of the directors that leave it to the others. All announce " +
					"it, so there is no default."},
			"undo": schema.BoolAttribute{Optional: true, MarkdownDescription: "Whether the directors that stay away " +
				"take part again instead. The default is `false`."},
		},
	}
}

// ConfigValidators has an action be about one object. That of an anycast address needs directors.
func (*failoverAction) ConfigValidators(context.Context) []action.ConfigValidator {
	instance, address := path.MatchRoot("vrrp_instance"), path.MatchRoot("anycast_address")
	return []action.ConfigValidator{
		actionvalidator.ExactlyOneOf(instance, address),
		actionvalidator.RequiredTogether(address, path.MatchRoot("directors")),
	}
}

func (a *failoverAction) Invoke(ctx context.Context, req action.InvokeRequest, resp *action.InvokeResponse) {
	var m failoverModel
	resp.Diagnostics.Append(req.Config.Get(ctx, &m)...)
	if resp.Diagnostics.HasError() || !a.ready(&resp.Diagnostics) {
		return
	}
	if !m.AnycastAddress.IsNull() {
		a.leaveAddress(ctx, m, resp)
		return
	}
	name := m.VRRPInstance.ValueString()
	directors, _ := a.cluster.find(a.cluster.directorNames())
	seen := inParallel(ctx, directors, func(ctx context.Context, d *director) (*spec.Snapshot, error) {
		return d.client.Snapshot(ctx)
	})
	a.addErrors(&resp.Diagnostics, seen.errs(), len(seen.values()))
	if resp.Diagnostics.HasError() {
		return
	}
	concerned := directorsWith(seen.values(), func(s *spec.Snapshot) bool {
		status := s.VRRPInstances[name].Status
		return m.Undo.ValueBool() && status.Failover || !m.Undo.ValueBool() && status.State == spec.InstanceActive
	})
	switch {
	case len(directorsWith(seen.values(), func(s *spec.Snapshot) bool {
		_, has := s.VRRPInstances[name]
		return has
	})) == 0:
		resp.Diagnostics.AddError("Unable to Fail Over",
			fmt.Sprintf("no director that answers has a VRRP instance %q", name))
		return
	case len(concerned) == 0 && !m.Undo.ValueBool():
		resp.Diagnostics.AddError("Unable to Fail Over",
			fmt.Sprintf("no director that answers is active in VRRP instance %q, so there is nothing to hand over",
				name))
		return
	case len(concerned) > 1 && !m.Undo.ValueBool():
		resp.Diagnostics.AddError("Unable to Fail Over",
			fmt.Sprintf("%s are active in VRRP instance %q: they do not hear one another, or are about to; see "+
				"that they do", joinNames(concerned), name))
		return
	}
	from, _ := a.cluster.find(concerned)
	done := inParallel(ctx, from, func(ctx context.Context, d *director) (string, error) {
		if m.Undo.ValueBool() {
			return fmt.Sprintf("%s takes part in %s again", d.name, name), d.client.EndFailover(ctx, name)
		}
		object, err := d.client.Failover(ctx, name)
		if err != nil {
			return "", err
		}
		return fmt.Sprintf("%s handed %s over to %s", d.name, name, object.Status.ActiveRouter), nil
	})
	for _, director := range slices.Sorted(maps.Keys(done.values())) {
		resp.SendProgress(action.InvokeProgressEvent{Message: done.values()[director]})
	}
	a.addErrors(&resp.Diagnostics, done.errs(), 0)
}

// leaveAddress has directors leave an anycast address to the others, or announce it again. They do so one after another, so
// that the last one that announces it knows that it is the last, and refuses.
func (a *failoverAction) leaveAddress(ctx context.Context, m failoverModel, resp *action.InvokeResponse) {
	name := m.AnycastAddress.ValueString()
	where := placementModel{Directors: m.Directors}
	names, _, errs := where.targetDirectors(a.cluster.directorNames())
	for _, e := range errs {
		resp.Diagnostics.AddAttributeError(path.Root("directors"), "Unable to "+a.verb, e.Detail)
	}
	if errs != nil {
		return
	}
	a.cluster.failoverLock.Lock()
	defer a.cluster.failoverLock.Unlock()
	directors, _ := a.cluster.find(names)
	failed := map[string]error{}
	for _, d := range directors {
		done := inParallel(ctx, []*director{d}, func(ctx context.Context, d *director) (string, error) {
			if m.Undo.ValueBool() {
				return fmt.Sprintf("%s announces %s again as soon as it can serve it", d.name, name),
					d.client.EndFailoverAnycast(ctx, name)
			}
			_, err := d.client.FailoverAnycast(ctx, name)
			return fmt.Sprintf("%s leaves %s to other directors", d.name, name), err
		})
		maps.Copy(failed, done.errs())
		for _, message := range done.values() {
			resp.SendProgress(action.InvokeProgressEvent{Message: message})
		}
	}
	a.addErrors(&resp.Diagnostics, failed, len(directors)-len(failed))
}

// directorsWith returns the names of the directors whose snapshot matches, sorted.
func directorsWith(seen map[string]*spec.Snapshot, so func(*spec.Snapshot) bool) []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		if so(seen[name]) {
			names = append(names, name)
		}
	}
	return names
}
