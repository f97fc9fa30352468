package conflicts

import (
	"maps"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// Outcome is what becomes of a conflict between a planned object and those that a director has now.
type Outcome int

const (
	// Undecided means that only the director understands the conflict.
	Undecided Outcome = iota
	// Resolved means that the planned object takes over the other one, or its VIPs.
	Resolved
	// Remains means that the apply has to change the other object first, unless a resource that is planned later resolves the conflict.
	Remains
)

// Present describes a planned object that conflicts with the VIPs or services of a director.
type Present struct {
	ID       cluster.ObjectID
	Director string
	Snapshot *spec.Snapshot
	// Fits reports whether the object has no conflict with these others.
	Fits func(others spec.Desired) bool
	// Moving has the VIPs that pass from one object to another.
	Moving []netip.Addr
}

// OutcomeOf judges a conflict by the resources that are planned so far.
func (p *Plan) OutcomeOf(c Present) (outcome Outcome) {
	p.with(func(v view) {
		d := v.On(c.Director)

		predecessor := d.PresentName(c.ID)
		isTakenOver := func(id cluster.ObjectID) bool {
			_, leaves := d.Leaving[id]
			return leaves && predecessor.Succeeds && id == plan.Service(predecessor.Key)
		}

		switch {
		case c.Fits(objectsWithout(c.Snapshot, func(cluster.ObjectID) bool { return false })):
			outcome = Undecided
		case c.Fits(objectsWithout(c.Snapshot, isTakenOver).Sharing(c.Moving)):
			outcome = Resolved
		default:
			outcome = Remains
		}
	})
	return outcome
}

// objectsWithout returns the objects of a director that have VIPs or ports, except for some.
func objectsWithout(s *spec.Snapshot, omit func(cluster.ObjectID) bool) spec.Desired {
	services := map[string]spec.VirtualServer{}
	for name, service := range s.VirtualServers {
		services[name] = service.Spec
	}

	return spec.Desired{
		VirtualServers:   without(services, spec.KindVirtualServer, omit),
		VRRPInstances:    without(spec.Specs(s.VRRPInstances), spec.KindVRRPInstance, omit),
		AnycastAddresses: without(spec.Specs(s.AnycastAddresses), spec.KindAnycastAddress, omit),
	}
}

func without[Spec any](objects map[string]Spec, kind spec.Kind, omit func(cluster.ObjectID) bool) map[string]Spec {
	maps.DeleteFunc(objects, func(name string, _ Spec) bool { return omit(cluster.ObjectID{Kind: kind, Key: name}) })
	return objects
}
