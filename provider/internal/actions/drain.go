package actions

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework-nettypes/iptypes"
	"github.com/hashicorp/terraform-plugin-framework-timetypes/timetypes"
	"github.com/hashicorp/terraform-plugin-framework/action"
	"github.com/hashicorp/terraform-plugin-framework/action/schema"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/types"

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
		MarkdownDescription: "Gives a real server no new connections, for maintenance, until this is undone: its " +
			"weight in the kernel is 0, while the one that it was given stays as it is.",
		Attributes: map[string]schema.Attribute{
			"virtual_server": schema.StringAttribute{Required: true,
				MarkdownDescription: "Name of the virtual server."},
			"address": schema.StringAttribute{CustomType: iptypes.IPAddressType{}, Required: true,
				MarkdownDescription: "IP address of the server."},
			"port": schema.Int64Attribute{Required: true, MarkdownDescription: "Port of the server."},
			"directors": schema.SetAttribute{ElementType: types.StringType, Optional: true,
				MarkdownDescription: "Names of the directors that do so. The default is all directors of " +
					"the provider."},
			"undo": schema.BoolAttribute{Optional: true, MarkdownDescription: "Whether the server gets connections " +
				"again instead. The default is `false`."},
			"wait": schema.StringAttribute{CustomType: timetypes.GoDurationType{}, Optional: true,
				MarkdownDescription: "How long to wait until the server's connections have ended, such as `2m`. Those that are " +
					"left then are a warning. The default is `0s`: the action does not wait."},
			"min_remaining": schema.Int64Attribute{Optional: true,
				MarkdownDescription: "How many other servers of the virtual server have to be healthy and take connections on " +
					"each director. With fewer the action fails at once, and changes nothing. The default is `0`."},
		},
	}
}

// ValidateConfig reports what does not go together.
func (*drainAction) ValidateConfig(ctx context.Context, req action.ValidateConfigRequest,
	resp *action.ValidateConfigResponse,
) {
	var m drainModel
	resp.Diagnostics.Append(req.Config.Get(ctx, &m)...)
	const summary = "Unable to Validate Drain"
	if m.Undo.ValueBool() && (!m.Wait.IsNull() || !m.MinRemaining.IsNull()) {
		resp.Diagnostics.AddAttributeError(path.Root("undo"), summary,
			"wait and min_remaining are about a server that leaves: remove them, or undo")
	}
	if m.MinRemaining.ValueInt64() < 0 {
		resp.Diagnostics.AddAttributeError(path.Root("min_remaining"), summary, "use 0 or more")
	}
	if attribute.DurationOr(m.Wait, 0, 0) < 0 {
		resp.Diagnostics.AddAttributeError(path.Root("wait"), summary, "use 0s or more")
	}
}

func (a *drainAction) Invoke(ctx context.Context, req action.InvokeRequest, resp *action.InvokeResponse) {
	var m drainModel
	resp.Diagnostics.Append(req.Config.Get(ctx, &m)...)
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
	key := spec.ServerKey{VirtualServer: m.VirtualServer.ValueString(),
		Address: netip.AddrPortFrom(attribute.ParseAddress(m.Address), uint16(attribute.IntOr(m.Port, 0)))}
	server := key.String()
	directors, _ := a.cluster.Find(names)
	// Terraform invokes an action for several servers at the same time. Each counts on those that are out already.
	a.cluster.DrainLock.Lock()
	if !a.enoughRemain(ctx, &resp.Diagnostics, directors, key, attribute.IntOr(m.MinRemaining, 0)) {
		a.cluster.DrainLock.Unlock()
		return
	}
	done := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (string, error) {
		if m.Undo.ValueBool() {
			return fmt.Sprintf("%s gives %s connections again", d.Name, server), d.Client.EndDrain(ctx, server)
		}
		object, err := d.Client.Drain(ctx, server)
		if err != nil {
			return "", err
		}
		return fmt.Sprintf("%s gives %s no new connections; %d are left", d.Name, server,
			object.Status.ActiveConnections), nil
	})
	a.cluster.DrainLock.Unlock()
	for _, director := range slices.Sorted(maps.Keys(done.Values())) {
		resp.SendProgress(action.InvokeProgressEvent{Message: done.Values()[director]})
	}
	a.addErrors(&resp.Diagnostics, done.Errs(), len(done.Values()))
	if wait := attribute.DurationOr(m.Wait, 0, 0).Std(); wait > 0 && !resp.Diagnostics.HasError() {
		drained := slices.DeleteFunc(directors, func(d *cluster.Director) bool { return done[d.Name].Err != nil })
		a.awaitConnections(ctx, resp, drained, server, wait)
	}
}

// enoughRemain reports whether so many other servers take connections on each director, and adds an error if not.
func (a *drainAction) enoughRemain(ctx context.Context, diags *diag.Diagnostics, directors []*cluster.Director, leaving spec.ServerKey,
	least int,
) bool {
	if least == 0 {
		return true
	}
	seen := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (int, error) {
		group, err := d.Client.RealServerGroups().Get(ctx, leaving.VirtualServer)
		if err != nil {
			return 0, err
		}
		remain := 0
		for address, server := range group.Status.RealServers {
			if server.Healthy && server.Drain == nil && group.Spec.Servers[address].Weight > 0 &&
				address != leaving.Address.String() {
				remain++
			}
		}
		return remain, nil
	})
	a.addErrors(diags, seen.Errs(), len(seen.Values()))
	for _, name := range slices.Sorted(maps.Keys(seen.Values())) {
		if remain := seen.Values()[name]; remain < least {
			diags.AddAttributeError(path.Root("min_remaining"), "Unable to "+a.verb, fmt.Sprintf("%s stays as it is: without "+
				"it %d servers would take connections on %s, and min_remaining is %d. Try again when others are back.", leaving,
				remain, name, least))
		}
	}
	return !diags.HasError()
}

// awaitConnections waits until a server has no connections left, and tells how many there are from time to time.
func (a *drainAction) awaitConnections(ctx context.Context, resp *action.InvokeResponse, directors []*cluster.Director, server string,
	wait time.Duration,
) {
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	const connectionPoll, tellEvery = 500 * time.Millisecond, 10 * time.Second
	for told := time.Now(); ; {
		left := cluster.InParallel(context.WithoutCancel(ctx), directors, func(ctx context.Context, d *cluster.Director) (uint64, error) {
			object, err := d.Client.RealServers().Get(ctx, server)
			if err != nil {
				return 0, err
			}
			return max(object.Status.ConnectionsLeft, object.Status.ActiveConnections), nil
		})
		a.addErrors(&resp.Diagnostics, left.Errs(), len(left.Values()))
		// Directors that tell each other of connections all count them.
		most := slices.Max(append(slices.Collect(maps.Values(left.Values())), 0))
		switch {
		case resp.Diagnostics.HasError():
			return
		case most == 0:
			resp.SendProgress(action.InvokeProgressEvent{Message: server + " has no connections left"})
			return
		case ctx.Err() != nil:
			resp.Diagnostics.AddWarning("Connections Are Left", fmt.Sprintf("%s has %d connections after %s. They break when the "+
				"server goes.", server, most, wait))
			return
		case time.Since(told) >= tellEvery:
			told = time.Now()
			resp.SendProgress(action.InvokeProgressEvent{Message: fmt.Sprintf("%s has %d connections left", server, most)})
		}
		select {
		case <-ctx.Done():
		case <-time.After(connectionPoll):
		}
	}
}
