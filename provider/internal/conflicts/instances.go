package conflicts

import (
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// plannedInstances records the VRRP instances of the current plan, by director. The directors do not know new ones yet,
// so they cannot report conflicts between two of them.
type plannedInstances struct {
	mu         sync.Mutex
	byDirector map[string]map[string]spec.VRRPInstance
}

// add records an instance, and reports its conflicts with those planned before.
func (p *plannedInstances) add(o Object[spec.VRRPInstance]) (errs spec.FieldErrors) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byDirector == nil {
		p.byDirector = map[string]map[string]spec.VRRPInstance{}
	}
	for _, director := range o.Directors {
		if p.byDirector[director] == nil {
			p.byDirector[director] = map[string]spec.VRRPInstance{}
		}
		planned, v := spec.Desired{VRRPInstances: p.byDirector[director]}, o.Spec(director)
		for _, e := range planned.FitVRRPInstance(o.ID.Key, v).Conflicts {
			e.Pointer = o.Pointer(director, e.Pointer)
			if !slices.Contains(errs, e) {
				errs = append(errs, e)
			}
		}
		p.byDirector[director][o.ID.Key] = v
	}
	return errs
}
