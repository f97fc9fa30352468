package apply

import (
	"maps"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// dirty is what has changed since the components last got it.
type dirty struct {
	all                 bool
	services, instances names
	// stageEnded means that a VIP which only a stage kept is no longer needed.
	stageEnded bool
	// facts means that derived values may have changed.
	facts bool
}

type names map[string]bool

func (n names) list() []string { return slices.Sorted(maps.Keys(n)) }

func (n *names) add(other names) {
	if *n == nil {
		*n = names{}
	}
	maps.Copy(*n, other)
}

// dirtyOf returns what one commit affects.
func dirtyOf(changes []spec.Change) (d dirty) {
	for _, c := range changes {
		d.add(dirtyObject(c.Kind, c.Key))
		if c.Kind == spec.KindStage && c.Value == nil {
			d.stageEnded = true
		}
	}

	// A rename changes both kinds in one commit, and its references must change together.
	if len(d.services) > 0 && len(d.instances) > 0 {
		d.all = true
	}
	return d
}

func dirtyObject(kind spec.Kind, key string) dirty {
	switch kind {
	case spec.KindVirtualServer, spec.KindRealServer, spec.KindRealServerGroup, spec.KindDrain, spec.KindStage:
		return dirty{services: names{serviceOf(key): true}}
	case spec.KindVRRPInstance:
		return dirty{instances: names{key: true}}
	case spec.KindOwnership:
		// It names the members of an instance, on which derived values depend.
		return dirty{facts: strings.HasPrefix(key, string(spec.KindVRRPInstance))}
	case spec.KindCreation, spec.KindPlanNote, spec.KindMissedChange:
		return dirty{}
	}
	return dirty{all: true}
}

func serviceOf(key string) string {
	name, _, _ := strings.Cut(key, "/")
	return name
}

func (d dirty) isEmpty() bool { return !d.all && !d.facts && len(d.services)+len(d.instances) == 0 }

func (d *dirty) add(other dirty) {
	d.all = d.all || other.all
	d.facts = d.facts || other.facts
	d.stageEnded = d.stageEnded || other.stageEnded
	d.services.add(other.services)
	d.instances.add(other.instances)
}

// take removes and returns what to apply together with a request's own objects. A request for an instance leaves the
// services, so that it does not wait for the IPVS table, and vice versa.
func (d *dirty) take(own dirty) (taken dirty) {
	switch {
	case d.all || own.all || own.isEmpty():
		taken = *d
		*d = dirty{}
	case len(own.services) > 0:
		taken = dirty{services: d.services, stageEnded: d.stageEnded}
		*d = dirty{instances: d.instances}
	default:
		taken.instances = d.instances
		d.instances = nil
	}

	taken.add(own)
	return taken
}
