// Package trial verifies a write before it is stored, so that a mistake in a configuration costs no traffic.
// docs/decisions/applying-changes.md has the design.
//
// Verifier.Admit is the entry point. A write of a virtual server or its real servers takes effect, is staged, or is rejected.
// The rules in rules.go decide that where they can, and a trial of the new health checks and forwarding path decides the rest.
// The other kinds of object have their own admit methods. A method whose name starts with "try" checks for one way of
// stopping traffic, and reports it as a *spec.Regression.
package trial

import (
	"errors"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/ownership"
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
	// TrackersMayFail is set if the client has found another director that can serve.
	TrackersMayFail bool
	// MayRunScripts is set if the client may store a check script, and so may have one run by a dry run.
	MayRunScripts bool
	// MayCompareSecrets is set if the client may read secrets. Otherwise a dry run has substitutes for those that it has sent.
	MayCompareSecrets bool
	// SharedVIPs are moving here from another object, so another director may still hold them.
	SharedVIPs []netip.Addr
	// Preview returns the state that the write would produce, or the error that rejects it.
	Preview func(before spec.Desired) (spec.Desired, error)
	// Permits checks changes against the limits of the client's token. It is nil if the token has none.
	Permits func(spec.Desired, []spec.Change) error
}

var (
	// ErrStale means that the state has changed since a write was admitted. The caller requests a new admission.
	ErrStale = errors.New("the configuration changed during verification")
	// ErrSuperseded rejects a write that would undo an explicit request which arrived after it.
	ErrSuperseded = errors.New("a later request took it out of service while this change was being verified")
)

// Admission lets a write proceed. The zero value stores it as it is.
type Admission struct {
	// Valid reports whether the admission applies to the state inside the write's transaction. It may be nil.
	Valid func(before spec.Desired) bool
	// Amend returns more changes to store, given the states before and after the write inside its transaction. It must
	// not block, may run more than once, and may be nil.
	Amend func(before, after spec.Desired) ([]spec.Change, error)
	// Staged returns what the last call of Amend has staged. It may be nil.
	Staged func() spec.StagedWrites
	// Done is called after the write has been applied or has failed. It may be nil.
	Done func()
}

// And runs one more trial for an admitted write, on the states before and after it. If that fails, it releases the
// admission.
func (a Admission) And(before spec.Desired, w Write, try func(before, after spec.Desired) (done func(), err error)) (Admission, error) {
	after, err := a.preview(before, w)
	if err != nil {
		a.release()
		return Admission{}, err
	}

	done, err := try(before, after)
	if err != nil {
		a.release()
		return Admission{}, err
	}

	both := a
	both.Done = func() {
		if done != nil {
			done()
		}
		a.release()
	}
	return both, nil
}

// preview returns the state after a write and its amendments.
func (a Admission) preview(before spec.Desired, w Write) (spec.Desired, error) {
	after, err := w.Preview(before)
	if err != nil || a.Amend == nil {
		return after, err
	}

	amendments, err := a.Amend(before, after)
	if err != nil {
		return spec.Desired{}, err
	}
	return after.With(amendments...)
}

func (a Admission) release() {
	if a.Done != nil {
		a.Done()
	}
}
