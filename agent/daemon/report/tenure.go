package report

import (
	"cmp"
	"fmt"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/tenure"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ObserveInstances implements tenure.Config.Observe.
func (r *Reporter) ObserveInstances() map[string]tenure.Observation {
	d := r.Running()
	if len(d.VRRPInstances) == 0 {
		return nil
	}

	status := spec.Status{VRRPInstances: r.Engine.Status()}
	r.completeVIPs(&status)
	services := servicesByInstance(d)

	all := make(map[string]tenure.Observation, len(d.VRRPInstances))
	for name, v := range d.VRRPInstances {
		s := status.VRRPInstances[name]
		o := tenure.Observation{
			Router:   fmt.Sprint(v.Interface, " ", v.VirtualRouterID, v.VirtualAddresses[:min(1, len(v.VirtualAddresses))]),
			Active:   s.State == spec.InstanceActive,
			Since:    s.Since,
			Trackers: s.Trackers,
		}
		if o.Active {
			o.Serves, o.Witnessed = r.serves(s.VRRPInstanceState, services[name])
		}
		all[name] = o
	}
	return all
}

// serves judges an active instance. One working virtual server is enough, because the others fail for reasons of their own.
func (r *Reporter) serves(s spec.VRRPInstanceState, services []string) (serves, witnessed bool) {
	fails := s.LocalService.Verdict == spec.VerdictNo || s.Path.Verdict == spec.VerdictNo || s.Network.Reason == spec.ReasonCutOff
	pending := s.LocalService.Reason == spec.ReasonHookPending || s.LocalService.Reason == spec.ReasonChecksPending
	if fails || pending {
		return false, false
	}

	witnessed = s.Path.Verdict == spec.VerdictYes
	serves = witnessed || len(services) == 0
	for _, name := range services {
		if witnessed {
			break
		}

		// The balancer's answer costs more than the witness's, so it is requested only if it can add something.
		path := r.Witness.Path(spec.KindVirtualServer.Named(name)).Verdict
		addsNothing := serves && path != spec.VerdictYes
		if path == spec.VerdictNo || addsNothing {
			continue
		}
		if up, _ := r.Balancer.Service(name); up {
			serves, witnessed = true, path == spec.VerdictYes
		}
	}

	// Only a witness outweighs a failed takeover.
	if s.FailedTakeover != "" && !witnessed {
		return false, false
	}

	// One endpoint may work in a move that is about to be undone because of another one.
	return serves, witnessed && s.Move.Phase != spec.MoveConfirming
}

// servicesByInstance returns the virtual servers that are on the VIPs of each instance, or else follow it.
func servicesByInstance(d spec.Desired) map[string][]string {
	owners := map[netip.Addr]string{}
	for name, v := range d.VRRPInstances {
		for _, vip := range v.VIPs() {
			owners[vip] = name
		}
	}

	services := map[string][]string{}
	for name, v := range d.VirtualServers {
		if instance := cmp.Or(owners[v.Address], v.Follow); instance != "" {
			services[instance] = append(services[instance], name)
		}
	}
	return services
}
