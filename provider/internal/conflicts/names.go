package conflicts

import (
	"fmt"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// plannedNames remembers the names of the plan that is being made, by kind and director. Two new ones that differ in
// case alone are known to no director.
type plannedNames struct {
	mu sync.Mutex
	on map[spec.Kind]map[string]map[string]bool
}

// add remembers the name of an object, and reports another one that differs in case alone.
func (p *plannedNames) add(kind spec.Kind, name string, directors []string) spec.FieldErrors {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.on == nil {
		p.on = map[spec.Kind]map[string]map[string]bool{}
	}
	if p.on[kind] == nil {
		p.on[kind] = map[string]map[string]bool{}
	}
	var like string
	for _, director := range directors {
		if p.on[kind][director] == nil {
			p.on[kind][director] = map[string]bool{}
		}
		p.on[kind][director][name] = true
		if other := spec.Lookalike(p.on[kind][director], name); other != "" {
			like = other
		}
	}
	if like == "" {
		return nil
	}
	return spec.FieldErrors{{Pointer: "/name", Detail: fmt.Sprintf(
		"%s %q in this configuration differs only in case: use a different name", kind, like)}}
}
