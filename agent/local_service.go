package agent

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/localservice"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// addLocalServices adds to the status of VIPs whether this director's own programs can serve them.
func (a *Agent) addLocalServices(s *spec.Status) {
	d := a.running()
	host := localservice.Host{
		Desired: d, Script: a.checker.ScriptState, Service: a.balancer.Service, Hook: a.hooks.Outcome,
		Carrier: func(iface string) error {
			_, err := a.plane.links.Carrier(iface)
			return err
		},
		Dropped: func(instance string) string { return a.droppedServicePorts(d, instance) },
	}
	for name, v := range s.VRRPInstances {
		v.LocalService = host.Instance(name, v.VRRPInstanceState)
		s.VRRPInstances[name] = v
	}
	for name, v := range s.AnycastAddresses {
		v.LocalService = host.Anycast(name, v)
		s.AnycastAddresses[name] = v
	}
}

// objectState returns the present state of a VRRP instance or an anycast address, or nil.
func (a *Agent) objectState(object spec.Subject) *spec.StateChange {
	if object.Kind == spec.KindAnycastAddress {
		_, all := a.announcer.Status()
		if v, exists := all[object.Name]; exists {
			return &spec.StateChange{To: string(v.State)}
		}
	} else if v, exists := a.engine.InstanceStatus(object.Name); exists {
		return &spec.StateChange{To: string(v.State), EffectivePriority: v.EffectivePriority, ActiveRouter: v.ActiveRouter}
	}
	return nil
}
