package agent

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/doctor"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/staging"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (a *Agent) newVerifier() *trial.Verifier {
	v := &trial.Verifier{
		Store: a.store, Checks: a.checker, Services: a.balancer, Instances: a.engine, Links: a.plane.links,
		Unforwardable: a.networkProbe(doctor.Unforwardable), AddressConflict: a.networkProbe(doctor.AddressConflict),
		Forwarding: a.forwarding, Dropped: a.dropped, Log: a.log,
		IsLocal: func(address netip.Addr) bool { return a.plane.isLocal == nil || a.plane.isLocal(address) },
		Switch:  a.switchService,
	}
	if p := a.plane.packets; p != nil {
		v.Unforwardable, v.AddressConflict = p.Unforwardable, p.AddressConflict
	}
	return v
}

// admit decides about a write before it is stored: first for the services that it affects, then by the trial of its
// own kind.
func (a *Agent) admit(ctx context.Context, w trial.Write) (trial.Admission, error) {
	a.prepareVIPMove(ctx, w)
	admission, err := a.verifier.Admit(ctx, w)
	switch h := kindHandlers[w.Kind]; {
	case err != nil, !w.Verify, w.DryRun && w.Deletes:
	case !w.Deletes && h.try != nil:
		return admission.And(a.store.Desired(), w, func(before, after spec.Desired) (func(), error) {
			return h.try(a, ctx, w, before, after)
		})
	case w.Deletes && !w.Cascade && h.destroy != nil:
		return admission.And(a.store.Desired(), w, func(_, _ spec.Desired) (func(), error) { return h.destroy(a, w.Key), nil })
	}
	return admission, err
}

// running returns the state that the parts implement. It differs from the stored one while a change is staged.
func (a *Agent) running() spec.Desired { return staging.Effective(a.store.Desired()) }

// networkProbe runs a probe on this host's interfaces. On a simulated director it finds nothing.
func (a *Agent) networkProbe(probe func(context.Context, *doctor.Director) error) func(context.Context, spec.Desired) error {
	return func(ctx context.Context, d spec.Desired) error {
		if a.plane.interfaces == nil {
			return nil
		}
		host := doctor.Director{Desired: d, Translating: a.rules.Translates()}
		host.Status.Facts.Interfaces, _ = a.plane.interfaces() // without them, less can be probed
		return probe(ctx, &host)
	}
}

func (a *Agent) forwarding(family spec.Family, v *spec.IPVSSettings) (now, then bool) {
	if a.plane.interfaces == nil { // a simulated director forwards no packets
		return true, true
	}
	return a.settings.Forwarding(family, v)
}

// addStages marks the virtual servers that still run in their previous form, or wait for new servers.
func (a *Agent) addStages(services map[string]spec.VirtualServerStatus) {
	for name, warning := range a.verifier.StartupWarnings(time.Now()) {
		if service, ok := services[name]; ok {
			service.WarningFields = append(slices.Clip(service.WarningDetails), warning).Fields()
			services[name] = service
		}
	}
	stored := a.store.Desired()
	for name, stage := range stored.Stages {
		if service, ok := services[name]; ok {
			service.StagedUntil, service.StagedEndpoint, service.StagedMethod = stage.Deadline(), stage.Service.Endpoint(), stage.Service.ForwardingMethod
			service.WarningFields = append(slices.Clip(service.WarningDetails), staging.Warning(stored, name)).Fields()
			services[name] = service
		}
	}
}
