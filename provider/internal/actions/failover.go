package actions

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

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

type failoverAction struct{ clusterAction }

// NewFailover returns the action lvs_failover.
func NewFailover() action.Action {
	return &failoverAction{clusterAction{typeName: "lvs_failover", verb: "Fail Over"}}
}

type failoverModel struct {
	VRRPInstance   types.String `tfsdk:"vrrp_instance"`
	AnycastAddress types.String `tfsdk:"anycast_address"`
	Directors      types.Set    `tfsdk:"directors"`
	Undo           types.Bool   `tfsdk:"undo"`
	WaitForDrain   types.Bool   `tfsdk:"wait_for_drain"`
}

func (*failoverAction) Schema(_ context.Context, _ action.SchemaRequest, resp *action.SchemaResponse) {
	resp.Schema = schema.Schema{
		MarkdownDescription: "Moves the VIPs of a VRRP instance to another director without downtime, or withdraws an " +
			"anycast address from the specified directors. The former active director stays backup until the new one " +
			"stops advertising or serving, or the failover is undone.",
		Attributes: map[string]schema.Attribute{
			"vrrp_instance": schema.StringAttribute{Optional: true, MarkdownDescription: "Name of the VRRP instance. The " +
				"other instances in its sync group fail over with it."},
			"anycast_address": schema.StringAttribute{Optional: true, MarkdownDescription: "Name of the anycast address. " +
				"Conflicts with `vrrp_instance`."},
			"directors": schema.SetAttribute{ElementType: types.StringType, Optional: true,
				Validators: []validator.Set{setvalidator.SizeAtLeast(1)},
				MarkdownDescription: "Names of the directors that withdraw the anycast address. Required with " +
					"`anycast_address`, because all directors announce it."},
			"undo": schema.BoolAttribute{Optional: true, MarkdownDescription: "Whether to undo an earlier failover, so " +
				"that the directors rejoin the election or announce the address again. Defaults to `false`."},
			"wait_for_drain": schema.BoolAttribute{Optional: true, MarkdownDescription: "Whether to wait until the open " +
				"connections on the former active director have closed or been reset, which takes up to the `drain_timeout` of " +
				"the VRRP instance. Defaults to `false`."},
		},
	}
}

// ConfigValidators requires exactly one object. An anycast address also requires directors.
func (*failoverAction) ConfigValidators(context.Context) []action.ConfigValidator {
	instance, address := path.MatchRoot("vrrp_instance"), path.MatchRoot("anycast_address")
	return []action.ConfigValidator{
		actionvalidator.ExactlyOneOf(instance, address),
		actionvalidator.RequiredTogether(address, path.MatchRoot("directors")),
		actionvalidator.Conflicting(address, path.MatchRoot("wait_for_drain")),
	}
}

func (a *failoverAction) Invoke(ctx context.Context, req action.InvokeRequest, resp *action.InvokeResponse) {
	var m failoverModel
	resp.Diagnostics.Append(req.Config.Get(ctx, &m)...)
	if resp.Diagnostics.HasError() || !a.ready(&resp.Diagnostics) {
		return
	}

	if m.Undo.ValueBool() && m.WaitForDrain.ValueBool() {
		resp.Diagnostics.AddAttributeError(path.Root("wait_for_drain"), "Unable to "+a.verb,
			"an undo does not move the VIPs itself, so it has no drain to wait for: remove wait_for_drain")
		return
	}

	if !m.AnycastAddress.IsNull() {
		a.leaveAddress(ctx, m, resp)
		return
	}
	a.moveInstance(ctx, m, resp)
}

// moveInstance fails a VRRP instance over, or undoes that.
func (a *failoverAction) moveInstance(ctx context.Context, m failoverModel, resp *action.InvokeResponse) {
	name := m.VRRPInstance.ValueString()
	directors, _ := a.cluster.Find(a.cluster.DirectorNames())
	seen := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (*spec.Snapshot, error) {
		return d.Client.Snapshot(ctx)
	})
	a.addErrors(&resp.Diagnostics, seen.Errs(), len(seen.Values()))
	if resp.Diagnostics.HasError() {
		return
	}

	concerned, err := m.concernedDirectors(seen.Values())
	if err != nil {
		resp.Diagnostics.AddError("Unable to Fail Over", err.Error())
		return
	}

	from, _ := a.cluster.Find(concerned)
	if !m.Undo.ValueBool() {
		a.handOver(ctx, m, from[0], resp)
		return
	}

	done := cluster.InParallel(ctx, from, func(ctx context.Context, d *cluster.Director) (string, error) {
		return fmt.Sprintf("%s rejoined the election for %s", d.Name, name), d.Client.EndFailover(ctx, name)
	})

	for _, director := range slices.Sorted(maps.Keys(done.Values())) {
		resp.SendProgress(action.InvokeProgressEvent{Message: done.Values()[director]})
	}

	// on_unreachable excuses none of these directors: each one has to act, and no other can do so in its place.
	a.addErrors(&resp.Diagnostics, done.Errs(), 0)
}

// handOver fails a VRRP instance over on its active director, and reports what becomes of the open connections.
func (a *failoverAction) handOver(ctx context.Context, m failoverModel, from *cluster.Director, resp *action.InvokeResponse) {
	name := m.VRRPInstance.ValueString()
	object, err := from.Client.Failover(ctx, name)
	if err != nil {
		resp.Diagnostics.AddError("Unable to "+a.verb, err.Error())
		return
	}
	resp.SendProgress(action.InvokeProgressEvent{Message: fmt.Sprintf("%s handed %s over to %s", from.Name, name, object.Status.ActiveRouter)})
	if move := object.Status.Move; move.Phase != "" {
		resp.SendProgress(action.InvokeProgressEvent{Message: client.DescribeMove(move)})
	}

	report := func(d client.InstanceDrain) {
		message := fmt.Sprintf("%s: %s", from.Name, d)
		if d.Reset > 0 || d.Phase == spec.VIPDrainAborted {
			resp.Diagnostics.AddWarning("Connections Not Drained", message)
			return
		}
		resp.SendProgress(action.InvokeProgressEvent{Message: message})
	}

	switch {
	case m.WaitForDrain.ValueBool():
		drain := wait.For{What: "the connections of VRRP instance " + name + " to close", Directors: []string{from.Name}}
		if object.Spec.DrainTimeout != nil {
			drain.Limit = object.Spec.DrainTimeout.Std()
		}

		end := drain.Begin(ctx)
		err := from.Client.AwaitVIPDrain(ctx, name, report)
		end(err)
		if err != nil {
			resp.Diagnostics.AddError("Unable to Wait for Drain", fmt.Sprintf("%s: %s", from.Name, err))
		}
	case object.Status.Drain.Phase != "":
		report(client.InstanceDrain{Instance: name, VIPDrain: object.Status.Drain})
	}
}

// concernedDirectors returns the one director that is active in the VRRP instance or, with undo, all that have failed over
// or failed to take over.
func (m failoverModel) concernedDirectors(seen map[string]*spec.Snapshot) ([]string, error) {
	name := m.VRRPInstance.ValueString()
	members := directorsWith(seen, func(s *spec.Snapshot) bool {
		_, has := s.VRRPInstances[name]
		return has
	})
	if len(members) == 0 {
		return nil, fmt.Errorf("no reachable director has a VRRP instance %q", name)
	}

	if m.Undo.ValueBool() {
		return directorsWith(seen, func(s *spec.Snapshot) bool {
			state := s.VRRPInstances[name].Status
			return state.Failover || state.FailedTakeover != ""
		}), nil
	}

	active := directorsWith(seen, func(s *spec.Snapshot) bool { return s.VRRPInstances[name].Status.State == spec.InstanceActive })
	switch {
	case len(active) == 0:
		return nil, fmt.Errorf("no reachable director is active in VRRP instance %q, so there is nothing to hand over", name)
	case len(active) > 1:
		return nil, fmt.Errorf("%s are active in VRRP instance %q: a failover is in progress, or this is a split brain. Check "+
			"that they receive each other's adverts", diagnostic.JoinNames(active), name)
	}
	return active, nil
}

// leaveAddress makes directors withdraw an anycast address, or announce it again. It handles one director at a time, so that
// the last one announcing can detect that and reject the request.
func (a *failoverAction) leaveAddress(ctx context.Context, m failoverModel, resp *action.InvokeResponse) {
	name := m.AnycastAddress.ValueString()
	where := placement.Model{Directors: m.Directors}
	names, _, errs := where.TargetDirectors(a.cluster.DirectorNames())
	for _, e := range errs {
		resp.Diagnostics.AddAttributeError(path.Root("directors"), "Unable to "+a.verb, e.Detail)
	}
	if errs != nil {
		return
	}

	a.cluster.FailoverLock.Lock()
	defer a.cluster.FailoverLock.Unlock()

	directors, _ := a.cluster.Find(names)
	failed := map[string]error{}
	for _, d := range directors {
		done := cluster.InParallel(ctx, []*cluster.Director{d}, func(ctx context.Context, d *cluster.Director) (string, error) {
			if m.Undo.ValueBool() {
				return fmt.Sprintf("%s announces %s again as soon as it can serve it", d.Name, name),
					d.Client.EndFailoverAnycast(ctx, name)
			}
			_, err := d.Client.FailoverAnycast(ctx, name)
			return fmt.Sprintf("%s failed %s over to the other directors", d.Name, name), err
		})
		maps.Copy(failed, done.Errs())
		for _, message := range done.Values() {
			resp.SendProgress(action.InvokeProgressEvent{Message: message})
		}
	}
	a.addErrors(&resp.Diagnostics, failed, len(directors)-len(failed))
}

// directorsWith returns the names of the directors whose snapshot matches, sorted.
func directorsWith(seen map[string]*spec.Snapshot, matches func(*spec.Snapshot) bool) []string {
	var names []string
	for _, name := range slices.Sorted(maps.Keys(seen)) {
		if matches(seen[name]) {
			names = append(names, name)
		}
	}
	return names
}
