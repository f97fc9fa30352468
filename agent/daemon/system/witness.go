package system

import (
	"context"
	"iter"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/witness"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Observed implements witness.Director and confirm.Director.
type Observed struct {
	*System
	host.Network
	witness.Explanations
	// LocalService returns the trackers' verdict on a VRRP instance.
	LocalService func(instance string) spec.Answer
}

// Running implements witness.Director.
func (o Observed) Running() spec.Desired { return o.System.Running() }

// States implements witness.Director.
func (o Observed) States() map[string]spec.InstanceState { return o.Engine.States() }

// Partners implements witness.Director.
func (o Observed) Partners() spec.Partners { return o.System.Partners.Known() }

// Ask implements witness.Director.
func (o Observed) Ask(ctx context.Context, partner string, r spec.WitnessRequest) (spec.WitnessReport, error) {
	return o.System.Partners.Witness(ctx, partner, r)
}

// Scheduled implements witness.Director.
func (o Observed) Scheduled(ctx context.Context, services map[string]spec.VirtualServer) (map[string]uint64, error) {
	return o.Balancer.Scheduled(ctx, services)
}

// Connections implements witness.Director.
func (o Observed) Connections(ctx context.Context, service string) (map[netip.AddrPort]uint64, error) {
	return o.Balancer.Connections(ctx, service)
}

// Table implements witness.Director.
func (o Observed) Table() iter.Seq[conntable.Entry] { return o.Host.Connections() }

// LeavesQuiesced implements witness.Director.
func (o Observed) LeavesQuiesced() bool {
	value, err := o.Host.Settings.Machine.Sysctl("net.ipv4.vs.expire_quiescent_template")
	return err == nil && value != 0
}

// Suspect implements witness.Director. The holder then reads the firewall again.
func (o Observed) Suspect(object spec.Subject) {
	if object.Kind == spec.KindVirtualServer {
		o.Balancer.Compare(object.Name)
	}
	o.Wake(PathInDoubt)
}

// PathChanged implements witness.Director.
func (o Observed) PathChanged(object spec.Subject, from, to spec.Answer) {
	o.Wake(StatusChanged)

	event := spec.Event{Kind: object.Kind, Name: object.Name}
	switch {
	case to.Verdict == spec.VerdictNo && from.Verdict != spec.VerdictNo:
		event.Type = spec.EventPathFailed
		event.Reason = to.Detail
		o.Publish(event)
		o.Suspect(object)
	case from.Verdict == spec.VerdictNo && to.Verdict != spec.VerdictNo:
		event.Type = spec.EventPathRestored
		o.Publish(event)
	}
}

// AdvertsSent implements witness.Director.
func (o Observed) AdvertsSent(instance string) uint64 {
	status, _ := o.Engine.InstanceStatus(instance) // one that does not run has sent none
	return status.AdvertsSent
}

// LossChanged implements witness.Director.
func (o Observed) LossChanged() { o.Wake(StatusChanged) }

// FateOfProbe implements witness.Witness.Firewall.
func (s *System) FateOfProbe(protocol spec.Protocol, client, to netip.AddrPort) (fate, elsewhere firewall.Fate) {
	director, filtered := s.FirewallNeeds(s.Running())
	if !filtered {
		return firewall.Passes, firewall.Passes
	}
	return s.Firewall.Fate(director, protocol, client, to)
}
