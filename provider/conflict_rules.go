package provider

import (
	"errors"
	"net/http"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// plannedObjects holds the objects that Terraform has planned so far.
type plannedObjects struct {
	transfers *plannedTransfers
	services  plannedServices
	instances plannedInstances
	names     plannedNames
	sync      plannedSync
	anycast   plannedAnycast
	follows   plannedFollows
	renames   plannedRenames
}

// newPlannedObjects returns an empty plan. transfers tells a moved object from a deleted one.
func newPlannedObjects(transfers *plannedTransfers) *plannedObjects {
	return &plannedObjects{transfers: transfers}
}

// plannedObject is an object that exists after the plan.
type plannedObject[Spec any] struct {
	id objectID
	// typeName is the type of its Terraform resource.
	typeName  string
	directors []string
	// spec returns the spec for a director; "" is any director.
	spec func(director string) Spec
	// pointer translates the JSON pointer of a field in that spec to its place in the configuration.
	pointer func(director, pointer string) string
}

// conflictRules are the rules for one kind of object. The zero value has only those that apply to every kind.
type conflictRules[Spec any] struct {
	onAdd    func(*plannedObjects, plannedObject[Spec]) spec.FieldErrors
	onRemove func(p *plannedObjects, key string, directors []string) spec.FieldErrors
	fit      func(*plannedObjects, plannedObject[Spec]) (errs spec.FieldErrors, decided bool)
	warn     func(*plannedObjects, *spec.Snapshot, plannedObject[Spec]) spec.FieldErrors
	deferred func(s *spec.Snapshot, key string, conflict spec.FieldError) bool
}

// add records an object, and reports its conflicts with those planned before.
func (r conflictRules[Spec]) add(p *plannedObjects, o plannedObject[Spec]) (errs spec.FieldErrors) {
	if r.onAdd != nil {
		errs = r.onAdd(p, o)
	}
	return slices.Concat(errs, addToAnycast(&p.anycast, o), p.renames.addObject(o.id))
}

// remove records that these directors lose an object, and reports planned objects that still need it.
func (r conflictRules[Spec]) remove(p *plannedObjects, key string, directors []string) spec.FieldErrors {
	if r.onRemove == nil {
		return nil
	}
	return r.onRemove(p, key, directors)
}

// check compares an object with the planned form of its parent. If decided is true, this result replaces the conflicts
// that directors report, since they know only the parent's present form.
func (r conflictRules[Spec]) check(p *plannedObjects, o plannedObject[Spec]) (errs spec.FieldErrors, decided bool) {
	if r.fit == nil {
		return nil, false
	}
	return r.fit(p, o)
}

// warnings returns what the director with this snapshot will warn of once the plan is applied.
func (r conflictRules[Spec]) warnings(p *plannedObjects, s *spec.Snapshot, o plannedObject[Spec]) spec.FieldErrors {
	if r.warn == nil {
		return nil
	}
	return r.warn(p, s, o)
}

// dropDeferred removes from the error of a dry run the conflicts that resources planned later will check. It returns
// nil if none remain.
func (r conflictRules[Spec]) dropDeferred(s *spec.Snapshot, key string, err error) error {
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
