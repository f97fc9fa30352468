package report

import (
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/localservice"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// completeVIPs adds the addresses of VRRP instances, and whether this director's own programs can serve each VIP.
func (r *Reporter) completeVIPs(s *spec.Status) {
	d := r.Running()
	host := r.localHost(d)

	for name, v := range s.VRRPInstances {
		v.VirtualAddresses = slices.Clone(d.VRRPInstances[name].VirtualAddresses)
		for _, excluded := range d.VRRPInstances[name].ExcludedAddresses {
			v.VirtualAddresses = append(v.VirtualAddresses, excluded.Address)
		}
		v.Derived = r.Derived().Instances[name]
		v.Trackers = host.Results(name)
		v.Terms = r.Tenure.Terms(name)
		v.LocalService = host.Instance(name, v.VRRPInstanceState)
		v.Network = r.Reach.State(name)
		v.Drain = r.Drains.Status(name)
		v.ShuttingDown, v.Reboot = r.Shutdown.Begun.Load(), r.Shutdown.RebootPhase()
		v.PlannedPriority = r.Priorities.Of(name)
		v.Move = r.Probation.Move(name)
		v.Ruling = r.Gate.Ruling(name, v.VRRPInstanceState)
		v.FailedTakeover = r.Probation.FailedTakeover(name)
		if v.State == spec.InstanceActive {
			v.Path = r.Witness.Path(spec.KindVRRPInstance.Named(name))
			v.WarningFields = slices.Concat(v.WarningDetails, r.Strangers.Warnings(name)).Fields()
		}
		s.VRRPInstances[name] = v
	}

	for name, v := range s.AnycastAddresses {
		v.LocalService = host.Anycast(name, v)
		s.AnycastAddresses[name] = v
	}
}

// LocalService returns whether this director's own programs can serve the VIPs of an instance.
func (r *Reporter) LocalService(instance string) spec.Answer {
	status, _ := r.Engine.InstanceStatus(instance)
	return r.localHost(r.Running()).Instance(instance, status.VRRPInstanceState)
}

func (r *Reporter) localHost(d spec.Desired) localservice.Host {
	return localservice.Host{
		Desired: d, Script: r.Checker.ScriptState, Service: r.Balancer.Service, Hook: r.Hooks.Outcome,
		Carrier: func(iface string) error {
			_, err := r.Host.Links.Carrier(iface)
			return err
		},
		Dropped: func(instance string) (string, bool) { return r.droppedServicePorts(d, instance) },
	}
}

// droppedServicePorts implements localservice.Host.Dropped.
func (r *Reporter) droppedServicePorts(d spec.Desired, instance string) (reason string, certain bool) {
	services := flows.LocalServices(d, instance)
	if services == nil && !flows.HasUnknownPorts(d, instance) {
		return "", false
	}

	director, filtered := r.FirewallNeeds(d)
	if !filtered {
		return "", false
	}

	for _, s := range services {
		if drop := r.Firewall.Check(director, s); drop.Total {
			return drop.Reason, true
		}
	}
	return r.Firewall.CheckUnknownPorts(director, instance), false
}

// ObjectState returns the present state of a VRRP instance or an anycast address, or nil.
func (r *Reporter) ObjectState(object spec.Subject) *spec.StateChange {
	if object.Kind == spec.KindAnycastAddress {
		_, all := r.Announcer.Status()
		if v, exists := all[object.Name]; exists {
			return &spec.StateChange{To: string(v.State)}
		}
	} else if v, exists := r.Engine.InstanceStatus(object.Name); exists {
		return &spec.StateChange{
			To:                string(v.State),
			EffectivePriority: v.EffectivePriority,
			ActiveRouter:      v.ActiveRouter,
			Unchecked:         v.UncheckedFrom != "",
		}
	}
	return nil
}

// rolloutTime is how long an apply may take from one director to the next.
const rolloutTime = 30 * time.Second

// JustWritten returns the VRRP instances and anycast addresses that an apply may still be writing to other directors.
func (r *Reporter) JustWritten() (all []spec.Subject) {
	for _, e := range r.Events.Since(time.Now().Add(-rolloutTime), spec.EventSpecChanged) {
		holdsVIPs := e.Kind == spec.KindVRRPInstance || e.Kind == spec.KindAnycastAddress
		if object := e.Kind.Named(e.Name); holdsVIPs && !slices.Contains(all, object) {
			all = append(all, object)
		}
	}
	return all
}
