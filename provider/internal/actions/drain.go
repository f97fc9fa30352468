package actions

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/netip"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/action"
	"github.com/hashicorp/terraform-plugin-framework/action/schema"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/tfsdk"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/client/maintenance"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/placement"
)

type drainAction struct{ clusterAction }

// NewDrain returns the action lvs_drain.
func NewDrain() action.Action {
	return &drainAction{clusterAction{typeName: "lvs_drain", verb: "Drain Real Server"}}
}

type drainModel struct {
	VirtualServer types.String      `tfsdk:"virtual_server"`
	Address       iptypes.IPAddress `tfsdk:"address"`
	Port          types.Int64       `tfsdk:"port"`
	Directors     types.Set         `tfsdk:"directors"`
	Undo          types.Bool        `tfsdk:"undo"`

	Wait         timetypes.GoDuration `tfsdk:"wait"`
	MinRemaining types.Int64          `tfsdk:"min_remaining"`
}

func (*drainAction) Schema(_ context.Context, _ action.SchemaRequest, resp *action.SchemaResponse) {
	resp.Schema = schema.Schema{
		MarkdownDescription: "Drains a real server for maintenance: it receives no new connections until the drain is " +
			"undone. Its weight in the kernel becomes 0, and its configured weight does not change.",
		Attributes: map[string]schema.Attribute{
			"virtual_server": schema.StringAttribute{Required: true,
				MarkdownDescription: "Name of the virtual server."},
			"address": schema.StringAttribute{CustomType: iptypes.IPAddressType{}, Required: true,
				MarkdownDescription: "IP address of the real server."},
			"port": schema.Int64Attribute{Required: true, MarkdownDescription: "Port of the real server."},
			"directors": schema.SetAttribute{ElementType: types.StringType, Optional: true,
				MarkdownDescription: "Names of the directors on which to drain the server. Defaults to all directors of " +
					"the provider."},
			"undo": schema.BoolAttribute{Optional: true, MarkdownDescription: "Whether to end the drain and return the " +
				"server to service. Defaults to `false`."},
			"wait": schema.StringAttribute{CustomType: timetypes.GoDurationType{}, Optional: true,
				MarkdownDescription: "How long to wait for the server's connections to close, such as `2m`. Remaining " +
					"connections cause a warning, and persistent clients that still arrive an error. UDP flows " +
					"then move to the other servers, or the action fails. With `undo`, how long to " +
					"wait for the server to pass a new health check; if it does not, the drain still ends, but the action fails. " +
					"Defaults to `0s`."},
			"min_remaining": schema.Int64Attribute{Optional: true,
				MarkdownDescription: "Minimum number of other real servers of the virtual server that must be healthy " +
					"and accepting connections on each director. With fewer, or if a positive value is set and the " +
					"quorum would be lost, the action fails immediately and changes nothing. Defaults to `0`."},
		},
	}
}

// ValidateConfig rejects values that are out of range or contradict each other.
func (*drainAction) ValidateConfig(ctx context.Context, req action.ValidateConfigRequest,
	resp *action.ValidateConfigResponse,
) {
	readDrain(ctx, req.Config, &resp.Diagnostics)
}

// readDrain reads and validates a configuration. Every step does so, because values may become known late.
func readDrain(ctx context.Context, config tfsdk.Config, diags *diag.Diagnostics) (m drainModel) {
	diags.Append(config.Get(ctx, &m)...)

	const summary = "Unable to Validate Drain"
	if port := m.Port.ValueInt64(); port < 0 || port > math.MaxUint16 {
		diags.AddAttributeError(path.Root("port"), summary, fmt.Sprintf("%d is out of range: use 0 to 65535", port))
	}
	if m.Undo.ValueBool() && !m.MinRemaining.IsNull() {
		diags.AddAttributeError(path.Root("undo"), summary, "min_remaining applies only to a drain: remove it, or remove undo")
	}
	if m.MinRemaining.ValueInt64() < 0 {
		diags.AddAttributeError(path.Root("min_remaining"), summary, "use 0 or more")
	}
	if attribute.DurationOr(m.Wait, 0, 0) < 0 {
		diags.AddAttributeError(path.Root("wait"), summary, "use 0s or more")
	}
	return m
}

func (m drainModel) key() spec.ServerKey {
	return spec.ServerKey{VirtualServer: m.VirtualServer.ValueString(),
		Address: netip.AddrPortFrom(attribute.ParseAddress(m.Address), uint16(m.Port.ValueInt64()))}
}

func (m drainModel) scope() client.DrainScope { return client.DrainScope(m.Directors.IsNull()) }

// ModifyPlan warns of a drain that leaves its service without a server. One with min_remaining never does.
func (a *drainAction) ModifyPlan(ctx context.Context, req action.ModifyPlanRequest, resp *action.ModifyPlanResponse) {
	m := readDrain(ctx, req.Config, &resp.Diagnostics)
	canEvaluate := !resp.Diagnostics.HasError() && a.cluster != nil && req.Config.Raw.IsFullyKnown()
	if !canEvaluate || m.MinRemaining.ValueInt64() > 0 {
		return
	}

	where := placement.Model{Directors: m.Directors}
	names, _, _ := where.TargetDirectors(a.cluster.DirectorNames()) // Invoke reports unknown names
	directors, _ := a.cluster.Find(names)
	resp.Diagnostics.Append(a.impact.AddMaintenance(cluster.Snapshots(ctx, directors).Values(), m.key(), !m.Undo.ValueBool())...)
}

func (a *drainAction) Invoke(ctx context.Context, req action.InvokeRequest, resp *action.InvokeResponse) {
	m := readDrain(ctx, req.Config, &resp.Diagnostics)
	if resp.Diagnostics.HasError() || !a.ready(&resp.Diagnostics) {
		return
	}

	where := placement.Model{Directors: m.Directors}
	names, _, errs := where.TargetDirectors(a.cluster.DirectorNames())
	for _, e := range errs {
		resp.Diagnostics.AddAttributeError(attribute.Path(req.Config.Schema.Type(), e.Pointer),
			"Unable to Drain Real Server", e.Detail)
	}
	if errs != nil {
		return
	}

	directors, _ := a.cluster.Find(names)
	limit := attribute.DurationOr(m.Wait, 0, 0).Std()
	if m.Undo.ValueBool() {
		a.report(resp, endDrain(ctx, directors, m, limit))
		return
	}

	done, started := a.startDrain(ctx, &resp.Diagnostics, directors, m)
	if !started {
		return
	}
	a.report(resp, done)

	if limit > 0 && !resp.Diagnostics.HasError() {
		drained := slices.DeleteFunc(directors, func(d *cluster.Director) bool { return done[d.Name].Err != nil })
		a.awaitConnections(ctx, resp, drained, m.key(), limit)
	}
}

// startDrain drains the server on the directors, unless too few servers would remain. It returns a message for each director.
func (a *drainAction) startDrain(
	ctx context.Context, diags *diag.Diagnostics, directors []*cluster.Director, m drainModel,
) (_ cluster.Outcomes[string], started bool) {
	// Terraform invokes an action for several servers at the same time. Each must account for those that are already drained.
	a.cluster.DrainLock.Lock()
	defer a.cluster.DrainLock.Unlock()

	if !a.enoughRemain(ctx, diags, directors, m.key(), attribute.IntOr(m.MinRemaining, 0)) {
		return nil, false
	}

	server := m.key().String()
	done := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (string, error) {
		object, err := d.Client.Drain(ctx, server, m.scope())
		if err != nil {
			return "", err
		}
		return fmt.Sprintf("%s is draining %s: %s left", d.Name, server,
			spec.Count(object.Status.ActiveConnections, "connection")), nil
	})
	return done, true
}

// endDrain returns a server to service, after it has had up to limit to pass a health check. It returns a message for each director.
func endDrain(ctx context.Context, directors []*cluster.Director, m drainModel, limit time.Duration) cluster.Outcomes[string] {
	server := m.key()
	return cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (string, error) {
		var unhealthy error
		if limit > 0 {
			unhealthy = awaitHealthy(ctx, serverOn(d, server), limit)
		}

		// The drain ends either way: Terraform does not repeat the action, and the check keeps a failing server out.
		err := d.Client.EndDrain(ctx, server.String(), m.scope())
		return fmt.Sprintf("%s returned %s to service", d.Name, server), cmp.Or(err, unhealthy)
	})
}

// report shows the message or the error of each director.
func (a *drainAction) report(resp *action.InvokeResponse, done cluster.Outcomes[string]) {
	for _, director := range slices.Sorted(maps.Keys(done.Values())) {
		resp.SendProgress(action.InvokeProgressEvent{Message: done[director].Value})
	}
	a.addErrors(&resp.Diagnostics, done.Errs(), len(done.Values()))
}

func serverOn(d *cluster.Director, key spec.ServerKey) maintenance.Server {
	return maintenance.Server{Director: d.Name, Client: d.Client, Key: key}
}

// enoughRemain reports whether enough other servers take connections on each director, and adds an error if not.
func (a *drainAction) enoughRemain(ctx context.Context, diags *diag.Diagnostics, directors []*cluster.Director, leaving spec.ServerKey,
	least int,
) bool {
	seen := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (*maintenance.TooFewError, error) {
		err := serverOn(d, leaving).CheckRemaining(ctx, least)
		if tooFew, is := errors.AsType[*maintenance.TooFewError](err); is {
			return tooFew, nil
		}
		return nil, err
	})
	a.addErrors(diags, seen.Errs(), len(seen.Values()))

	for _, name := range slices.Sorted(maps.Keys(seen.Values())) {
		if tooFew := seen[name].Value; tooFew != nil {
			diags.AddAttributeError(path.Root("min_remaining"), "Unable to "+a.verb, fmt.Sprintf("%s, and min_remaining is %d. "+
				"Try again when more servers are in service.\n\nIf this apply updates several hosts, repeating it will not help: "+
				"Terraform starts all drains of a resource before it updates any instance. Apply with -target for one host at a "+
				"time, starting with the drained one, or chain the hosts as the maintenance guide shows.", tooFew, least))
		}
	}
	return !diags.HasError()
}
