package conflicts

import (
	"fmt"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// plannedRenames remembers which objects get another name by the current plan, and which objects refer to one. A reference
// that was written as text would be left behind.
type plannedRenames struct {
	mu sync.Mutex
	// to has the names after the plan by the objects before it, and stays those names that there are after it.
	to    map[cluster.ObjectID]string
	stays map[cluster.ObjectID]bool
	// from has the objects that refer to a name.
	from map[cluster.ObjectID][]string
}

func (p *plannedRenames) lock() func() {
	p.mu.Lock()
	if p.to == nil {
		p.to, p.stays, p.from = map[cluster.ObjectID]string{}, map[cluster.ObjectID]bool{}, map[cluster.ObjectID][]string{}
	}
	return p.mu.Unlock
}

// IsRenamed reports whether the plan gives an object this name.
func (p *Plan) IsRenamed(id cluster.ObjectID, name string) bool {
	defer p.renames.lock()()
	return p.renames.to[id] == name
}

// AddRename records the name that the plan gives an object.
func (p *Plan) AddRename(id cluster.ObjectID, name string) {
	defer p.renames.lock()()
	if id.Key != name {
		p.renames.to[id] = name
	}
}

// addObject remembers an object that exists after the plan, and reports others that refer to a name which it loses.
func (p *plannedRenames) addObject(id cluster.ObjectID) spec.FieldErrors {
	defer p.lock()()
	p.stays[id] = true
	for former, name := range p.to {
		if former.Kind == id.Kind && name == id.Key && !p.stays[former] && len(p.from[former]) > 0 {
			return spec.FieldErrors{{Pointer: "/name", Detail: fmt.Sprintf("%s still refers to %q by a literal name: use "+
				"%s there, so that it follows the rename", p.from[former][0], former.Key, referenceTo(former.Kind))}}
		}
	}
	return nil
}

// addReference remembers that an object refers to another one, and reports a name that the other one loses.
func (p *plannedRenames) addReference(from, pointer string, to cluster.ObjectID) spec.FieldErrors {
	defer p.lock()()
	if to.Key == "" {
		return nil
	}
	p.from[to] = append(p.from[to], from)
	if name, renamed := p.to[to]; renamed && !p.stays[to] {
		return spec.FieldErrors{{Pointer: pointer, Detail: fmt.Sprintf("this plan renames %s %q to %q: use %s here, so "+
			"that it follows the rename", to.Kind, to.Key, name, referenceTo(to.Kind))}}
	}
	return nil
}

func referenceTo(kind spec.Kind) string { return "lvs_" + string(kind) + ".….name" }

// refersTo records the names that an attribute of an object refers to, and reports those that the plan changes.
func (o Object[Spec]) refersTo(p *Plan, pointer string, kind spec.Kind, names ...string) (errs spec.FieldErrors) {
	for _, name := range names {
		errs = append(errs, p.renames.addReference(o.TypeName+" "+o.ID.Key, pointer, cluster.ObjectID{Kind: kind, Key: name})...)
	}
	return errs
}
