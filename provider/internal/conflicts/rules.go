// Package conflicts checks the objects of one plan against each other. A director cannot do that, because it knows only
// the objects that exist before the apply. Terraform may plan either of two objects first, so most rules check both
// directions.
package conflicts

import (
	"context"
	"errors"
	"net/http"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// Plan checks objects against the planned state, and adds them to it.
type Plan struct {
	cluster   *cluster.Cluster
	state     *plan.State
	transfers *ownership.Transfers
	// The state's lock guards the index.
	index index
}

// index speeds up lookups in the planned state.
type index struct {
	// byEndpoint has the names of the services, by director and endpoint.
	byEndpoint          map[string]string
	withAdditionalPorts []string
	// serverResources has the type name of the resources that hold a service's real servers.
	serverResources map[string]string
	// referrers has the first object that refers to a name.
	referrers map[cluster.ObjectID]string
}

// view is the planned state while its lock is held.
type view struct {
	plan.Directors
	*index
}

func (p *Plan) with(use func(view)) {
	p.state.Update(func(all plan.Directors) { use(view{all, &p.index}) })
}

// NewPlan returns a Plan. transfers distinguishes a moved object from a deleted one.
func NewPlan(c *cluster.Cluster, state *plan.State, transfers *ownership.Transfers) *Plan {
	return &Plan{
		cluster:   c,
		state:     state,
		transfers: transfers,
		index: index{
			byEndpoint:      map[string]string{},
			serverResources: map[string]string{},
			referrers:       map[cluster.ObjectID]string{},
		},
	}
}

// Object is an object that exists after the plan.
type Object[Spec any] struct {
	ID cluster.ObjectID
	// TypeName is the type of its Terraform resource.
	TypeName  string
	Directors []string
	// Spec returns the spec for a director; "" is any director.
	Spec func(director string) Spec
	// Pointer translates the JSON pointer of a field in that spec to its place in the configuration.
	Pointer func(director, pointer string) string
}

// Rules are the rules for one kind of object. The zero value has only those that apply to every kind.
type Rules[Spec any] struct {
	// onAdd runs before the object is added, and afterAdd without the lock.
	onAdd    func(view, Object[Spec]) spec.FieldErrors
	afterAdd func(context.Context, *Plan, Object[Spec]) spec.FieldErrors
	onRemove func(ctx context.Context, p *Plan, key string, directors []string) spec.FieldErrors
	fit      func(view, Object[Spec]) (errs spec.FieldErrors, decided bool)
	warn     func(view, *spec.Snapshot, Object[Spec]) spec.Warnings
	deferred func(s *spec.Snapshot, key string, conflict spec.FieldError) bool
}

// Add records an object, and reports its conflicts with those planned before.
func (r Rules[Spec]) Add(ctx context.Context, p *Plan, o Object[Spec]) (errs spec.FieldErrors) {
	p.with(func(v view) {
		if r.onAdd != nil {
			errs = r.onAdd(v, o)
		}
		errs = append(errs, anycastConflicts(v, o)...)

		for _, name := range o.Directors {
			d := v.On(name)
			d.Planned[o.ID] = true
			// Set fails for an invalid key, which validation reports.
			_ = d.After.Set(spec.Change{Kind: o.ID.Kind, Key: o.ID.Key, Value: o.Spec(name)})
		}

		errs = append(errs, v.abandonedName(o.ID, o.Directors)...)
	})

	if r.afterAdd != nil {
		errs = append(errs, r.afterAdd(ctx, p, o)...)
	}
	return errs
}

// onAny returns the errors of the first director that has any.
func (v view) onAny(directors []string, check func(director string, after spec.Desired) spec.FieldErrors) spec.FieldErrors {
	for _, name := range directors {
		if errs := check(name, v.On(name).After); len(errs) > 0 {
			return errs
		}
	}
	return nil
}

// Remove records that these directors lose an object, and reports planned objects that still need it.
func (r Rules[Spec]) Remove(ctx context.Context, p *Plan, key string, directors []string) spec.FieldErrors {
	if r.onRemove == nil {
		return nil
	}
	return r.onRemove(ctx, p, key, directors)
}

// Check compares an object with the planned form of its parent. If decided is true, this result replaces the conflicts
// that directors report, since they know only the parent's present form.
func (r Rules[Spec]) Check(p *Plan, o Object[Spec]) (errs spec.FieldErrors, decided bool) {
	if r.fit == nil {
		return nil, false
	}
	p.with(func(v view) { errs, decided = r.fit(v, o) })
	return errs, decided
}

// Warnings returns what the director with this snapshot will warn of once the plan is applied.
func (r Rules[Spec]) Warnings(p *Plan, s *spec.Snapshot, o Object[Spec]) (all spec.Warnings) {
	if r.warn == nil {
		return nil
	}
	p.with(func(v view) { all = r.warn(v, s, o) })
	return all
}

// DropDeferred removes from the error of a dry run the conflicts that resources planned later will check. It returns
// nil if none remain.
func (r Rules[Spec]) DropDeferred(s *spec.Snapshot, key string, err error) error {
	apiErr, ok := errors.AsType[*client.Error](err)
	listsConflicts := ok && apiErr.Problem.Status == http.StatusConflict && len(apiErr.Problem.Errors) > 0
	if r.deferred == nil || !listsConflicts {
		return err
	}

	apiErr.Problem.Errors = slices.DeleteFunc(apiErr.Problem.Errors, func(e spec.FieldError) bool { return r.deferred(s, key, e) })
	if len(apiErr.Problem.Errors) == 0 {
		return nil
	}
	return err
}
