package lifecycle

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
)

// Naming describes how objects of a kind are renamed in place. The kernel, routers and clients do not see names, so a rename
// costs no traffic. A director also knows an object by its owner, so the next apply finishes a partial rename.
type Naming[Spec any] struct {
	// Attribute holds the name. It is "" for kinds that cannot be renamed.
	Attribute string
	// Parent is set if the name is that of another object. This one then follows a rename of that one.
	Parent spec.Kind
	// Same reports whether the kernel and the network see one object in two specs. Kinds without a parent need it.
	Same func(a, b Spec) bool
	// Endpoint identifies an object in the kernel, so that a new resource can take it over under a new name. Without it,
	// only the name identifies the object.
	Endpoint func(Spec) string
	// Needs lists the attributes that must be known before a plan can compare two objects.
	Needs []string
}

// ownName reports whether the object has a name of its own that can change.
func (n Naming[Spec]) ownName() bool { return n.Attribute != "" && n.Parent == "" }

func (r *clusterResource[Spec, State, M]) endpointOf(m M) string {
	if r.kind.Naming.Endpoint == nil {
		return ""
	}
	return r.kind.Naming.Endpoint(m.ToSpec(""))
}

// renamesInPlace reports whether a planned object is a rename of the prior one.
func (r *clusterResource[Spec, State, M]) renamesInPlace(ctx context.Context, prior, plan M, directors []*cluster.Director,
	o ownership.Owner,
) bool {
	if r.kind.Naming.Parent != "" {
		return r.parentIsRenamed(ctx, prior.Key(), plan.Key(), directors, o)
	}

	for _, d := range directors {
		if !r.kind.Naming.Same(prior.ToSpec(d.Name), plan.ToSpec(d.Name)) {
			return false
		}
	}
	return true
}

// parentIsRenamed reports whether an object's key changes only because its parent is renamed.
func (r *clusterResource[Spec, State, M]) parentIsRenamed(ctx context.Context, priorKey, plannedKey string,
	directors []*cluster.Director, o ownership.Owner,
) bool {
	before, after := cluster.NameIn(priorKey), cluster.NameIn(plannedKey)
	sameChild := strings.TrimPrefix(priorKey, before) == strings.TrimPrefix(plannedKey, after)
	if !sameChild {
		return false
	}
	if r.state.RenamedTo(cluster.ObjectID{Kind: r.kind.Naming.Parent, Key: before}) == after {
		return true
	}

	// An earlier apply may have renamed the parent. One director proves that, so the plan does not depend on which others
	// are reachable.
	return slices.ContainsFunc(directors, func(d *cluster.Director) bool {
		s, err := d.Snapshot(ctx)
		return err == nil && r.ownedKey(s, priorKey, o) == plannedKey
	})
}

// checkNameIsFree reports another object that has the planned name. The same apply may free the name, but Terraform does not
// order the two changes.
func (r *clusterResource[Spec, State, M]) checkNameIsFree(ctx context.Context, resp *resource.ModifyPlanResponse, prior, plan M,
	directors []*cluster.Director, o ownership.Owner,
) {
	var on []string
	for _, d := range directors {
		s, err := d.Snapshot(ctx)
		if err != nil {
			// Another step reports the failure, or the director may be skipped.
			continue
		}
		if _, taken := r.kind.find(s, plan.Key()); taken && r.ownedKey(s, prior.Key(), o) != plan.Key() {
			on = append(on, d.Name)
		}
	}

	if on != nil {
		resp.Diagnostics.AddAttributeError(path.Root(r.kind.Naming.Attribute), r.unableTo("Plan"),
			fmt.Sprintf("another %s has the name %q on %s: rename or delete it in an earlier apply, or use a different name",
				r.kind.specKind(), plan.Key(), diagnostic.JoinNames(on)))
	}
}

// planRename reports whether the plan changes an object in place, under any name. It records a new name for the objects that
// refer to this one.
func (r *clusterResource[Spec, State, M]) planRename(ctx context.Context, resp *resource.ModifyPlanResponse, prior, plan M,
	directors []*cluster.Director,
) bool {
	if r.kind.Naming.Attribute == "" {
		return prior.Key() == plan.Key()
	}

	o := ownership.Ensure(ctx, &resp.Diagnostics, resp.Private)
	if prior.Key() != plan.Key() && !r.renamesInPlace(ctx, prior, plan, directors, o) {
		return false
	}

	r.followNames(ctx, directors, plan, prior.Key(), o)
	if !r.kind.Naming.ownName() {
		return true
	}

	if prior.Key() != plan.Key() {
		r.checkNameIsFree(ctx, resp, prior, plan, directors, o)
	}
	r.setName(r.kind.id(prior.Key()), plan.Key())

	for _, d := range directors {
		former := r.kind.id(d.KeyOf(r.kind.id(plan.Key())))
		if former.Key != plan.Key() {
			r.sendNotes(ctx, resp, plan, d, r.transfers.AddRename(d.Name, former, plan.Key())...)
		}
	}
	return true
}

// requireReplacement plans a name change as a replacement.
func (r *clusterResource[Spec, State, M]) requireReplacement(ctx context.Context, req resource.ModifyPlanRequest,
	resp *resource.ModifyPlanResponse,
) {
	if r.kind.Naming.Attribute == "" || req.State.Raw.IsNull() || req.Plan.Raw.IsNull() {
		return
	}

	at := path.Root(r.kind.Naming.Attribute)
	var before, after types.String
	resp.Diagnostics.Append(req.State.GetAttribute(ctx, at, &before)...)
	resp.Diagnostics.Append(req.Plan.GetAttribute(ctx, at, &after)...)
	if !before.Equal(after) {
		resp.RequiresReplace.Append(at)
	}
}

// ownedKey returns the key that the object of a resource has on a director, or "". key is the one in the state. An
// object without an owner is recognized by its former name.
func (r *clusterResource[Spec, State, M]) ownedKey(s *spec.Snapshot, key string, o ownership.Owner) string {
	name, address, _ := strings.Cut(key, "/")
	named := cmp.Or(r.kind.Naming.Parent, r.kind.specKind())

	unowned := []string{o.FormerKey}
	for scope, all := range s.Ownerships {
		kind, other, _ := strings.Cut(scope, " ")
		if spec.Kind(kind) == named && all[""].Formerly == name {
			unowned = append(unowned, cluster.JoinKey(other, address))
		}
		if spec.Kind(kind) == r.kind.specKind() && o.Owns(all[address]) {
			if _, exists := r.kind.find(s, cluster.JoinKey(other, address)); exists {
				return cluster.JoinKey(other, address)
			}
		}
	}

	for _, key := range unowned {
		if _, exists := r.kind.find(s, key); exists && s.OwnershipOf(r.kind.specKind(), key).Owner == "" {
			return key
		}
	}
	return ""
}

// followNames records the current key on each director of an object that will be renamed to the key of m. former is the key
// in the state.
func (r *clusterResource[Spec, State, M]) followNames(ctx context.Context, directors []*cluster.Director, m M, former string,
	o ownership.Owner,
) {
	if r.kind.Naming.Attribute == "" {
		return
	}

	id := r.kind.id(m.Key())
	for _, d := range directors {
		if s, err := d.Snapshot(ctx); err == nil {
			d.SetKey(id, r.presentKey(s, id.Key, former, o))
		}
	}
}

// presentKey returns the key under which a director has the object of a resource, or planned if it lacks the object.
func (r *clusterResource[Spec, State, M]) presentKey(s *spec.Snapshot, planned, former string, o ownership.Owner) string {
	if _, exists := r.kind.find(s, planned); exists {
		return planned
	}
	if owned := r.ownedKey(s, planned, o); owned != "" {
		return owned
	}
	if _, exists := r.kind.find(s, former); exists && s.Ownerships.Get(r.kind.specKind(), former).Owner == "" {
		return former
	}
	return planned
}

// rename renames an object on a director that still has it under a different name.
func (k Kind[Spec, State]) rename(ctx context.Context, d *cluster.Director, key string, o client.PutOptions) error {
	id := k.id(key)
	if !k.Naming.ownName() || d.KeyOf(id) == key {
		return nil
	}

	if err := k.collection(d.Client).Rename(ctx, d.KeyOf(id), key, renamingOwner(o), false); err != nil {
		return err
	}
	d.Renamed(id)
	return nil
}

// renamingOwner returns the owner that an object must have to be renamed; "" is any.
func renamingOwner(o client.PutOptions) string {
	if o.Adopt {
		return ""
	}
	return o.Owner
}

// checkRename checks with a director that an object can be renamed.
func (k Kind[Spec, State]) checkRename(ctx context.Context, d *cluster.Director, key string, o client.PutOptions) error {
	if former := d.KeyOf(k.id(key)); k.Naming.ownName() && former != key {
		return k.collection(d.Client).Rename(ctx, former, key, renamingOwner(o), true)
	}
	return nil
}

// readNamed returns the object of a resource from a director, even if it has a different name there.
func (r *clusterResource[Spec, State, M]) readNamed(ctx context.Context, d *cluster.Director, key string,
	o ownership.Owner,
) (observation[Spec], error) {
	seen, err := r.kind.read(ctx, d, key)
	if err != nil || seen.exists || r.kind.Naming.Attribute == "" {
		return seen, err
	}

	s, err := d.Snapshot(ctx)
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

		renamed := o.key != ""
		agrees := another == "" || o.key == another
		if !renamed || !agrees {
			return
		}
		another = o.key
	}

	if another != "" {
		m.SetName(cluster.NameIn(another))
	}
}

// nameDrift returns the drift of an object that has a different name on a director.
func (r *clusterResource[Spec, State, M]) nameDrift(on, want string) []spec.Drift {
	if on == "" || on == want {
		return nil
	}

	return []spec.Drift{{
		Kind:   r.kind.specKind(),
		Name:   want,
		Field:  r.kind.Naming.Attribute,
		Actual: cluster.NameIn(on),
		Want:   cluster.NameIn(want),
	}}
}
