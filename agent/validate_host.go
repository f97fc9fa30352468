package agent

import (
	"context"
	"maps"
	"slices"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Check reports the fields of an object that this host cannot support.
func (a *Agent) Check(ctx context.Context, v any) (errs spec.FieldErrors) {
	for _, h := range kindHandlers {
		if h.validate != nil {
			errs = append(errs, h.validate(a, ctx, v)...)
		}
	}
	return errs
}

func (a *Agent) validateInstance(_ context.Context, v spec.VRRPInstance) spec.FieldErrors {
	return append(a.plane.links.Check(v, a.store.Desired().VRRPInstances), a.checkHooks(v.Notify)...)
}

func (a *Agent) validateService(ctx context.Context, v spec.VirtualServer) spec.FieldErrors {
	return slices.Concat(a.balancer.Check(ctx, v), a.rules.Check(v), a.checkHooks(v.Notify))
}

func (a *Agent) validateScript(ctx context.Context, v spec.CheckScript) spec.FieldErrors {
	if v.IsBuiltIn() {
		if v.Unit == "" || a.plane.units == nil {
			return nil
		}
		return a.plane.units.Check(ctx)
	}
	if v.Process != "" {
		return a.plane.checkProcess()
	}
	if v.File != "" {
		if a.plane.files == nil {
			return nil
		}
		return a.plane.files.Check(v.File)
	}
	errs := a.plane.checkCommand(sandbox.Command{Line: v.Command, Content: v.Content})
	for i := range errs {
		errs[i].Detail += check.SuggestProcess(v.Command)
	}
	return errs
}

func (a *Agent) validateSettings(ctx context.Context, v spec.IPVSSettings) spec.FieldErrors {
	return a.settings.Check(ctx, v)
}

// checkHooks reports the hooks whose programs may not run here.
func (a *Agent) checkHooks(notify map[string]spec.Hook) spec.FieldErrors {
	var errs spec.FieldErrors
	for _, name := range slices.Sorted(maps.Keys(notify)) {
		if v := notify[name]; v.Webhook == nil {
			at := jsontext.Pointer("/notify").AppendToken(name)
			errs = append(errs, a.plane.checkCommand(sandbox.Command{Line: v.Command}).Under(string(at))...)
		}
	}
	return errs
}

// dryRunWarnings reports the fields of an object that this host supports, but probably not well.
func (a *Agent) dryRunWarnings(v any) spec.Warnings {
	if v, ok := v.(spec.VRRPInstance); ok && a.plane.wakeupLatency != nil {
		return append(a.plane.wakeupLatency.IntervalWarnings(v), a.routedPeerWarnings(v)...)
	}
	return nil
}

func (a *Agent) routedPeerWarnings(v spec.VRRPInstance) spec.Warnings {
	if !v.Unicasts() {
		return nil
	}
	interfaces, _ := a.plane.interfaces() // without addresses, nothing is reported
	return v.RoutedPeerWarnings(interfaces[v.Interface].Addresses)
}
