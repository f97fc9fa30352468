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

// renamable is a model whose object may get another name.
type renamable interface{ setName(name string) }

func (m *virtualServerModel) setName(name string)   { m.Name = types.StringValue(name) }
func (m *vrrpInstanceModel) setName(name string)    { m.Name = types.StringValue(name) }
func (m *anycastAddressModel) setName(name string)  { m.Name = types.StringValue(name) }
func (m *bgpPeerModel) setName(name string)         { m.Name = types.StringValue(name) }
func (m *realServerModel) setName(name string)      { m.VirtualServer = types.StringValue(name) }
func (m *realServerGroupModel) setName(name string) { m.VirtualServer = types.StringValue(name) }

// nameIn returns the name in a key: that of the virtual server for web/192.0.2.21:80.
func nameIn(key string) string {
	name, _, _ := strings.Cut(key, "/")
	return name
}

// renamesInPlace reports whether a planned object is the prior one under another name.
func (r *clusterResource[Spec, State, M]) renamesInPlace(ctx context.Context, prior, plan M, directors []*director,
	o owner,
) bool {
	if r.kind.specKind == spec.KindRealServer || r.kind.specKind == spec.KindRealServerGroup {
		before, after := nameIn(prior.key()), nameIn(plan.key())
		if strings.TrimPrefix(prior.key(), before) != strings.TrimPrefix(plan.key(), after) {
			return false // another server
		}
		if r.cluster.plannedRenames.has(objectID{spec.KindVirtualServer, before}, after) {
			return true
		}
		for _, d := range directors { // its virtual server got the name before
			s, err := d.snapshot(ctx)
			if err != nil || r.ownedKey(s, prior.key(), o) != plan.key() {
				return false
			}
		}
		return len(directors) > 0
	}
	return sameToOthers(prior, plan, plan.placement().directorNames())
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
		resp.Diagnostics.AddAttributeError(path.Root(r.kind.nameAttribute), r.unableTo("Plan"), fmt.Sprintf("another %s has the "+
			"name %q on %s: rename or delete that one in an apply before this, or use another name", r.kind.specKind, plan.key(),
			joinNames(on)))
	}
}

// planRename reports whether the plan changes an object in place, under any name. It remembers another name for the objects
// that refer to this one.
func (r *clusterResource[Spec, State, M]) planRename(ctx context.Context, resp *resource.ModifyPlanResponse, prior, plan M,
	directors []*director,
) bool {
	if r.kind.nameAttribute == "" {
		return prior.key() == plan.key()
	}
	o := ensureOwner(ctx, &resp.Diagnostics, resp.Private)
	if prior.key() != plan.key() && !r.renamesInPlace(ctx, prior, plan, directors, o) {
		return false
	}
	r.followNames(ctx, directors, plan, prior.key(), o)
	if r.kind.nameAttribute != "name" {
		return true
	}
	if prior.key() != plan.key() {
		r.checkNameIsFree(ctx, resp, prior, plan, directors, o)
	}
	r.cluster.plannedRenames.add(r.kind.id(prior.key()), plan.key())
	for _, d := range directors {
		former := r.kind.id(d.keyOf(r.kind.id(plan.key())))
		r.cluster.plannedRenames.add(former, plan.key())
		if former.kind == spec.KindVirtualServer && former.key != plan.key() {
			r.sendNotes(ctx, resp, plan, d, r.cluster.plannedTransfers.addRename(d.name, former.key, plan.key())...)
		}
	}
	return true
}

// sameToOthers reports whether the kernel and other machines know two objects by the same: the endpoint of a virtual
// server, interface, family and id of a virtual router, the addresses that are announced, or that of a router.
func sameToOthers(prior, plan any, directors []string) bool {
	switch plan := plan.(type) {
	case *virtualServerModel:
		return endpointOf(prior) == endpointOf(plan)
	case *vrrpInstanceModel:
		prior, _ := prior.(*vrrpInstanceModel)
		for _, name := range directors {
			was, is := prior.toSpec(name), plan.toSpec(name)
			if was.Interface != is.Interface || was.VirtualRouterID != is.VirtualRouterID || was.Family() != is.Family() {
				return false
			}
		}
		return true
	case *anycastAddressModel:
		prior, _ := prior.(*anycastAddressModel)
		return slices.Equal(prior.toSpec("").Addresses, plan.toSpec("").Addresses)
	case *bgpPeerModel:
		prior, _ := prior.(*bgpPeerModel)
		return parseAddress(prior.Address) == parseAddress(plan.Address)
	}
	return false
}

// requireReplacement plans another object in the place of one with another name.
func (r *clusterResource[Spec, State, M]) requireReplacement(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse,
) {
	if r.kind.nameAttribute == "" || req.State.Raw.IsNull() || req.Plan.Raw.IsNull() {
		return
	}
	at := path.Root(r.kind.nameAttribute)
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
	named := r.kind.specKind
	if r.kind.nameAttribute == "virtual_server" {
		named = spec.KindVirtualServer
	}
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
	if r.kind.nameAttribute == "" {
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
	if k.nameAttribute != "name" || d.keyOf(id) == key {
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
	if former := d.keyOf(k.id(key)); k.nameAttribute == "name" && former != key {
		return k.collection(d.client).Rename(ctx, former, key, renamingOwner(o), true)
	}
	return nil
}

// readNamed returns the object of a resource from a director, also if it has another name there.
func (r *clusterResource[Spec, State, M]) readNamed(ctx context.Context, d *director, key string,
	o owner,
) (observation[Spec], error) {
	seen, err := r.kind.read(ctx, d, key)
	if err != nil || seen.exists || r.kind.nameAttribute == "" {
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
	named, can := any(m).(renamable)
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
	if can && another != "" {
		named.setName(nameIn(another))
	}
}

// nameDrift returns the drift of an object that has another name on a director.
func (r *clusterResource[Spec, State, M]) nameDrift(on, want string) []spec.Drift {
	if on == "" || on == want {
		return nil
	}
	return []spec.Drift{{Kind: r.kind.specKind, Name: want, Field: r.kind.nameAttribute, Actual: nameIn(on),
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

func (p *plannedRenames) has(id objectID, name string) bool {
	defer p.lock()()
	return p.to[id] == name
}

// add remembers another name for an object.
func (p *plannedRenames) add(id objectID, name string) {
	defer p.lock()()
	if id.key != name {
		p.to[id] = name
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

// addNames remembers the name of a planned object and those that it refers to, and reports references that would be left
// behind.
func (r *clusterResource[Spec, State, M]) addNames(m M) (errs spec.FieldErrors) {
	refer := func(pointer string, kind spec.Kind, name string) {
		errs = append(errs, r.cluster.plannedRenames.addReference(r.kind.typeName+" "+m.key(), pointer, objectID{kind, name})...)
	}
	switch m := any(m).(type) {
	case *virtualServerModel:
		errs = r.cluster.plannedRenames.addObject(objectID{spec.KindVirtualServer, m.key()})
		refer("/follow", spec.KindVRRPInstance, stringOr(m.Follow, ""))
	case *vrrpInstanceModel:
		errs = r.cluster.plannedRenames.addObject(objectID{spec.KindVRRPInstance, m.key()})
		for name := range m.TrackVirtualServers.Elements() {
			refer("/track_virtual_servers", spec.KindVirtualServer, name)
		}
	case *anycastAddressModel:
		errs = r.cluster.plannedRenames.addObject(objectID{spec.KindAnycastAddress, m.key()})
		for _, name := range stringSet(m.Peers) {
			refer("/peers", spec.KindBGPPeer, name)
		}
		for _, name := range stringSet(m.TrackVirtualServers) {
			refer("/track_virtual_servers", spec.KindVirtualServer, name)
		}
	case *bgpPeerModel:
		errs = r.cluster.plannedRenames.addObject(objectID{spec.KindBGPPeer, m.key()})
	case *realServerModel:
		refer("/virtual_server", spec.KindVirtualServer, m.VirtualServer.ValueString())
	case *realServerGroupModel:
		refer("/virtual_server", spec.KindVirtualServer, m.key())
	case *ipvsSettingsModel:
		if sync := m.toSpec("").ConnectionSync; sync != nil {
			refer("/connection_sync", spec.KindVRRPInstance, sync.Follow)
		}
	}
	return errs
}
