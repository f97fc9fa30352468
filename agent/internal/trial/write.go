// Package trial verifies a write before it is stored, so that a mistake in a configuration costs no traffic.
// docs/decisions/applying-changes.md has the design.
package trial

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/ownership"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Write is a PUT or DELETE of one object that has not been stored yet.
type Write struct {
	Kind    spec.Kind
	Key     string
	Deletes bool
	DryRun  bool
	// Cascade is set when Terraform takes this director out of the directors of an object that stays elsewhere.
	Cascade bool
	// Verify is set if the client requests verification.
	Verify bool
	By     ownership.Resource
	// Preview returns the state that the write would produce, or the error that rejects it.
	Preview func(before spec.Desired) (spec.Desired, error)
}

// Admission lets a write proceed. The zero value stores it as it is.
type Admission struct {
	// Amend returns more changes to store in the same transaction, given the state after the write. It may be nil.
	Amend func(after spec.Desired) []spec.Change
	// Done is called after the write has been applied or has failed. It may be nil.
	Done func()
}

// And runs one more trial for an admitted write, on the states before and after it. If that fails, it releases the
// admission.
func (a Admission) And(before spec.Desired, w Write, try func(before, after spec.Desired) (done func(), err error)) (Admission, error) {
	after, err := w.Preview(before)
	if err == nil && a.Amend != nil {
		after, err = after.With(a.Amend(after)...)
	}
	var done func()
	if err == nil {
		done, err = try(before, after)
	}
	both := Admission{Amend: a.Amend, Done: func() {
		for _, f := range []func(){done, a.Done} {
			if f != nil {
				f()
			}
		}
	}}
	if err != nil {
		done = nil
		both.Done()
		return Admission{}, err
	}
	return both, nil
}
