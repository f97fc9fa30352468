// Package trial verifies a write before it is stored, so that a mistake in a configuration costs no traffic.
// docs/decisions/verified-writes.md has the design.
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
