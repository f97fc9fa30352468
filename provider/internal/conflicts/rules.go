// Package conflicts checks the objects of one plan against each other. A director cannot do that, because it knows only
// the objects that exist before the apply. Terraform may plan either of two objects first, so most rules check both
// directions.
package conflicts

import (
	"errors"
	"net/http"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
)

// Plan holds the objects that Terraform has planned so far.
type Plan struct {
	transfers *ownership.Transfers
	services  plannedServices
	instances plannedInstances
	names     plannedNames
	sync      plannedSync
	anycast   plannedAnycast
	follows   plannedFollows
	renames   plannedRenames
}

// NewPlan returns an empty plan. transfers tells a moved object from a deleted one.
func NewPlan(transfers *ownership.Transfers) *Plan {
	return &Plan{transfers: transfers}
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
	onAdd    func(*Plan, Object[Spec]) spec.FieldErrors
	onRemove func(p *Plan, key string, directors []string) spec.FieldErrors
	fit      func(*Plan, Object[Spec]) (errs spec.FieldErrors, decided bool)
	warn     func(*Plan, *spec.Snapshot, Object[Spec]) spec.Warnings
	deferred func(s *spec.Snapshot, key string, conflict spec.FieldError) bool
}

// Add records an object, and reports its conflicts with those planned before.
func (r Rules[Spec]) Add(p *Plan, o Object[Spec]) (errs spec.FieldErrors) {
	if r.onAdd != nil {
		errs = r.onAdd(p, o)
	}
	return slices.Concat(errs, addToAnycast(&p.anycast, o), p.renames.addObject(o.ID))
}

// Remove records that these directors lose an object, and reports planned objects that still need it.
func (r Rules[Spec]) Remove(p *Plan, key string, directors []string) spec.FieldErrors {
	if r.onRemove == nil {
		return nil
	}
	return r.onRemove(p, key, directors)
}

// Check compares an object with the planned form of its parent. If decided is true, this result replaces the conflicts
// that directors report, since they know only the parent's present form.
func (r Rules[Spec]) Check(p *Plan, o Object[Spec]) (errs spec.FieldErrors, decided bool) {
	if r.fit == nil {
		return nil, false
	}
	return r.fit(p, o)
}

// Warnings returns what the director with this snapshot will warn of once the plan is applied.
func (r Rules[Spec]) Warnings(p *Plan, s *spec.Snapshot, o Object[Spec]) spec.Warnings {
	if r.warn == nil {
		return nil
	}
	return r.warn(p, s, o)
}

// DropDeferred removes from the error of a dry run the conflicts that resources planned later will check. It returns
// nil if none remain.
func (r Rules[Spec]) DropDeferred(s *spec.Snapshot, key string, err error) error {
	answer, ok := errors.AsType[*client.Error](err)
	if r.deferred == nil || !ok || answer.Problem.Status != http.StatusConflict || len(answer.Problem.Errors) == 0 {
		return err
	}
	answer.Problem.Errors = slices.DeleteFunc(answer.Problem.Errors, func(e spec.FieldError) bool { return r.deferred(s, key, e) })
	if len(answer.Problem.Errors) == 0 {
		return nil
	}
	return err
}
