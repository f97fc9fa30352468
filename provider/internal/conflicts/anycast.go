package conflicts

import (
	"strings"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// plannedAnycast records what anycast addresses exclude, by director. Terraform may plan either of two objects first.
type plannedAnycast struct {
	mu         sync.Mutex
	byDirector map[string]spec.Desired
}

// addToAnycast records an object of any kind, and reports conflicts between it and anycast addresses of the same plan.
func addToAnycast[Spec any](p *plannedAnycast, o Object[Spec]) (errs spec.FieldErrors) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byDirector == nil {
		p.byDirector = map[string]spec.Desired{}
	}
	for _, name := range o.Directors {
		v := o.Spec(name)
		found := p.byDirector[name].AnycastConflicts(o.ID.Key, v)
		if d, err := p.byDirector[name].With(spec.Change{Kind: o.ID.Kind, Key: o.ID.Key, Value: v}); err == nil {
			p.byDirector[name] = d
		}
		if errs == nil {
			errs = found
		}
	}
	for i, e := range errs {
		errs[i].Pointer = o.Pointer("", e.Pointer)
		if strings.HasPrefix(e.Pointer, spec.PointerToServers) {
			errs[i].Pointer = ""
		}
	}
	return errs
}
