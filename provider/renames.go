package provider

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// An object that gets another name is the same one to the kernel, to routers and to clients, so its name changes in place.
// A virtual server's real servers have its name in their keys, and follow. A director knows an object by the id of its
// resource as well: so the next apply finishes a rename that did not reach all directors.

// naming says how objects of a kind are renamed in place.
type naming[Spec any] struct {
	// attribute holds the name. It is "" for kinds that cannot be renamed.
	attribute string
	// parent is set if the name is that of another object. This one then follows a rename of that one.
	parent spec.Kind
	// same reports whether the kernel and the network see one object in two specs. Kinds without a parent need it.
	same func(a, b Spec) bool
	// endpoint identifies an object in the kernel, so that a new resource can take it over under a new name. It may be nil.
	endpoint func(Spec) string
	// needs lists the attributes that must be known before a plan can compare two objects.
	needs []string
}

// ownName reports whether the object has a name of its own that can change.
func (n naming[Spec]) ownName() bool { return n.attribute != "" && n.parent == "" }

func (r *clusterResource[Spec, State, M]) endpointOf(m M) string {
	if r.kind.naming.endpoint == nil {
		return ""
	}
	return r.kind.naming.endpoint(m.toSpec(""))
}

// nameIn returns the name in a key: that of the virtual server for web/192.0.2.21:80.
func nameIn(key string) string {
	name, _, _ := strings.Cut(key, "/")
	return name
}

// renamesInPlace reports whether a planned object is the prior one under another name.
func (r *clusterResource[Spec, State, M]) renamesInPlace(ctx context.Context, prior, plan M, directors []*director,
	o owner,
) bool {
	if parent := r.kind.naming.parent; parent != "" {
		before, after := nameIn(prior.key()), nameIn(plan.key())
		if strings.TrimPrefix(prior.key(), before) != strings.TrimPrefix(plan.key(), after) {
			return false // another object of the same parent
		}
		if r.conflicts.isRenamed(objectID{parent, before}, after) {
			return true
		}
		for _, d := range directors { // an earlier apply renamed the parent
			s, err := d.snapshot(ctx)
			if err != nil || r.ownedKey(s, prior.key(), o) != plan.key() {
				return false
			}
		}
		return len(directors) > 0
	}
	return !slices.ContainsFunc(directors, func(d *director) bool {
		return !r.kind.naming.same(prior.toSpec(d.name), plan.toSpec(d.name))
	})
}

// checkNameIsFree reports another object that has the planned name. It may be about to lose it, but Terraform knows no order
// for the two.
func (r *clusterResource[Spec, State, M]) checkNameIsFree(ctx context.Context, resp *resource.ModifyPlanResponse, prior, plan M,
	directors []*director, o owner,
) {
	var on []string
	for _, d := range directors {
		s, err := d.snapshot(ctx)
		if err != nil {
			continue // another step reports it, or the director may be skipped
		}
		if _, taken := r.kind.find(s, plan.key()); taken && r.ownedKey(s, prior.key(), o) != plan.key() {
			on = append(on, d.name)
		}
	}
	if on != nil {
		resp.Diagnostics.AddAttributeError(path.Root(r.kind.naming.attribute), r.unableTo("Plan"), fmt.Sprintf("another %s has the "+
			"name %q on %s: rename or delete that one in an apply before this, or use another name", r.kind.specKind, plan.key(),
			joinNames(on)))
	}
}

// planRename reports whether the plan changes an object in place, under any name. It remembers another name for the objects
// that refer to this one.
func (r *clusterResource[Spec, State, M]) planRename(ctx context.Context, resp *resource.ModifyPlanResponse, prior, plan M,
	directors []*director,
) bool {
	if r.kind.naming.attribute == "" {
		return prior.key() == plan.key()
	}
	o := ensureOwner(ctx, &resp.Diagnostics, resp.Private)
	if prior.key() != plan.key() && !r.renamesInPlace(ctx, prior, plan, directors, o) {
		return false
	}
	r.followNames(ctx, directors, plan, prior.key(), o)
	if !r.kind.naming.ownName() {
		return true
	}
	if prior.key() != plan.key() {
		r.checkNameIsFree(ctx, resp, prior, plan, directors, o)
	}
	r.conflicts.addRename(r.kind.id(prior.key()), plan.key())
	for _, d := range directors {
		former := r.kind.id(d.keyOf(r.kind.id(plan.key())))
		r.conflicts.addRename(former, plan.key())
		if former.key != plan.key() {
			r.sendNotes(ctx, resp, plan, d, r.transfers.addRename(d.name, former, plan.key())...)
		}
	}
	return true
}

// requireReplacement plans another object in the place of one with another name.
func (r *clusterResource[Spec, State, M]) requireReplacement(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse,
) {
	if r.kind.naming.attribute == "" || req.State.Raw.IsNull() || req.Plan.Raw.IsNull() {
		return
	}
	at := path.Root(r.kind.naming.attribute)
	var before, after types.String
	resp.Diagnostics.Append(req.State.GetAttribute(ctx, at, &before)...)
	resp.Diagnostics.Append(req.Plan.GetAttribute(ctx, at, &after)...)
	if !before.Equal(after) {
		resp.RequiresReplace.Append(at)
	}
}

// ownedKey returns the key that the object of a resource has on a director, or "". key is the one in the state. An
// object without an owner is recognized by its former name.
func (r *clusterResource[Spec, State, M]) ownedKey(s *spec.Snapshot, key string, o owner) string {
	name, address, _ := strings.Cut(key, "/")
	named := cmp.Or(r.kind.naming.parent, r.kind.specKind)
	unowned := []string{o.formerKey}
	for scope, all := range s.Ownerships {
		kind, other, _ := strings.Cut(scope, " ")
		if spec.Kind(kind) == named && all[""].Formerly == name {
			unowned = append(unowned, joinKey(other, address))
		}
		if spec.Kind(kind) == r.kind.specKind && o.owns(all[address]) {
			if _, exists := r.kind.find(s, joinKey(other, address)); exists {
				return joinKey(other, address)
			}
		}
	}
	for _, key := range unowned {
		if _, exists := r.kind.find(s, key); exists && s.OwnershipOf(r.kind.specKind, key).Owner == "" {
			return key
		}
	}
	return ""
}

// followNames notes under which keys directors have an object that is to get the key of m. former is the one in the state.
func (r *clusterResource[Spec, State, M]) followNames(ctx context.Context, directors []*director, m M, former string,
	o owner,
) {
	if r.kind.naming.attribute == "" {
		return
	}
	id := r.kind.id(m.key())
	for _, d := range directors {
		s, err := d.snapshot(ctx)
		if err != nil {
			continue
		}
		key := id.key
		if _, there := r.kind.find(s, key); !there {
			if owned := r.ownedKey(s, key, o); owned != "" {
				key = owned
			} else if _, there := r.kind.find(s, former); there && s.Ownerships.Get(id.kind, former).Owner == "" {
				key = former
			}
		}
		d.setKey(id, key)
	}
}

// keyOf returns the key under which the director has an object at present.
func (d *director) keyOf(id objectID) string {
	d.mu.Lock()
	defer d.mu.Unlock()
	key := d.names[id]
	if id.kind == spec.KindRealServer || id.kind == spec.KindRealServerGroup {
		// Its virtual server may have got the name since.
		if name, renamed := d.names[objectID{spec.KindVirtualServer, nameIn(id.key)}]; renamed && name == "" {
			return id.key
		}
	}
	return cmp.Or(key, id.key)
}

func (d *director) setKey(id objectID, key string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if was, known := d.names[id]; known && was == "" {
		return // it has the name by now, and the snapshot is older
	}
	if key != id.key {
		d.names[id] = key
	}
}

// renamed notes that the director has given an object its name.
func (d *director) renamed(id objectID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.names[id] = ""
}

// rename gives an object its name on a director that has it under another one.
func (k objectKind[Spec, State]) rename(ctx context.Context, d *director, key string, o client.PutOptions) error {
	id := k.id(key)
	if !k.naming.ownName() || d.keyOf(id) == key {
		return nil
	}
	if err := k.collection(d.client).Rename(ctx, d.keyOf(id), key, renamingOwner(o), false); err != nil {
		return err
	}
	d.renamed(id)
	return nil
}

// renamingOwner returns the owner that an object must have to be renamed; "" is any.
func renamingOwner(o client.PutOptions) string {
	if o.Adopt {
		return ""
	}
	return o.Owner
}

// checkRename asks a director whether an object can get its name.
func (k objectKind[Spec, State]) checkRename(ctx context.Context, d *director, key string, o client.PutOptions) error {
	if former := d.keyOf(k.id(key)); k.naming.ownName() && former != key {
		return k.collection(d.client).Rename(ctx, former, key, renamingOwner(o), true)
	}
	return nil
}

// readNamed returns the object of a resource from a director, also if it has another name there.
func (r *clusterResource[Spec, State, M]) readNamed(ctx context.Context, d *director, key string,
	o owner,
) (observation[Spec], error) {
	seen, err := r.kind.read(ctx, d, key)
	if err != nil || seen.exists || r.kind.naming.attribute == "" {
		return seen, err
	}
	s, err := d.snapshot(ctx)
	if err != nil {
		return seen, err
	}
	another := r.ownedKey(s, key, o)
	if another == "" {
		return seen, nil
	}
	seen, err = r.kind.read(ctx, d, another)
	seen.key = another
	return seen, err
}

// followRename sets the name in the state to the one that all directors have given the object. Where some have not, it is
// drift.
func (r *clusterResource[Spec, State, M]) followRename(m M, seen map[string]observation[Spec]) {
	another := ""
	for _, o := range seen {
		if !o.exists {
			continue
		}
		if o.key == "" || another != "" && o.key != another {
			return
		}
		another = o.key
	}
	if another != "" {
		m.setName(nameIn(another))
	}
}

// nameDrift returns the drift of an object that has another name on a director.
func (r *clusterResource[Spec, State, M]) nameDrift(on, want string) []spec.Drift {
	if on == "" || on == want {
		return nil
	}
	return []spec.Drift{{Kind: r.kind.specKind, Name: want, Field: r.kind.naming.attribute, Actual: nameIn(on),
		Want: nameIn(want)}}
}

// plannedRenames remembers which objects get another name by the current plan, and which objects refer to one. A reference
// that was written as text would be left behind.
type plannedRenames struct {
	mu sync.Mutex
	// to has the names after the plan by the objects before it, and stays those names that there are after it.
	to    map[objectID]string
	stays map[objectID]bool
	// from has the objects that refer to a name.
	from map[objectID][]string
}

func (p *plannedRenames) lock() func() {
	p.mu.Lock()
	if p.to == nil {
		p.to, p.stays, p.from = map[objectID]string{}, map[objectID]bool{}, map[objectID][]string{}
	}
	return p.mu.Unlock
}

// isRenamed reports whether the plan gives an object this name.
func (p *plannedObjects) isRenamed(id objectID, name string) bool {
	defer p.renames.lock()()
	return p.renames.to[id] == name
}

// addRename records the name that the plan gives an object.
func (p *plannedObjects) addRename(id objectID, name string) {
	defer p.renames.lock()()
	if id.key != name {
		p.renames.to[id] = name
	}
}

// addObject remembers an object that exists after the plan, and reports others that refer to a name which it loses.
func (p *plannedRenames) addObject(id objectID) spec.FieldErrors {
	defer p.lock()()
	p.stays[id] = true
	for former, name := range p.to {
		if former.kind == id.kind && name == id.key && !p.stays[former] && len(p.from[former]) > 0 {
			return spec.FieldErrors{{Pointer: "/name", Detail: fmt.Sprintf("%s still refers to %q by its text: write %s there, "+
				"so that it follows", p.from[former][0], former.key, referenceTo(former.kind))}}
		}
	}
	return nil
}

// addReference remembers that an object refers to another one, and reports a name that the other one loses.
func (p *plannedRenames) addReference(from, pointer string, to objectID) spec.FieldErrors {
	defer p.lock()()
	if to.key == "" {
		return nil
	}
	p.from[to] = append(p.from[to], from)
	if name, renamed := p.to[to]; renamed && !p.stays[to] {
		return spec.FieldErrors{{Pointer: pointer, Detail: fmt.Sprintf("this plan gives %s %q the name %q: write %s here, so "+
			"that it follows", to.kind, to.key, name, referenceTo(to.kind))}}
	}
	return nil
}

func referenceTo(kind spec.Kind) string { return "lvs_" + string(kind) + ".….name" }

// refersTo records the names that an attribute of an object refers to, and reports those that the plan changes.
func (o plannedObject[Spec]) refersTo(p *plannedObjects, pointer string, kind spec.Kind, names ...string) (errs spec.FieldErrors) {
	for _, name := range names {
		errs = append(errs, p.renames.addReference(o.typeName+" "+o.id.key, pointer, objectID{kind, name})...)
	}
	return errs
}
