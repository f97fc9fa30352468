// Package impact works out what a plan costs clients where that depends on several resources: the servers and
// connections that it drains, the services that it leaves without a server, and what no other resource takes over.
package impact

import (
	"net/netip"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Change is what a plan does to the object of one resource. It may be nothing.
type Change[Spec any] struct {
	// Key is the key after the plan, or that of a destroyed object.
	Key string
	// Snapshots has the reachable directors that have the object before or after the plan.
	Snapshots map[string]*spec.Snapshot
	// Before has the object on each of these directors that has it now.
	Before map[string]Present[Spec]
	// After has the planned spec for each of these directors that is to have it.
	After map[string]Spec
	// Replaces means that Terraform destroys the object and creates another.
	Replaces bool
	// Known reports whether these attributes are known before the apply. After has placeholders for the others.
	Known func(attributes ...string) bool
	// Moves reports whether another object that is planned so far takes a VIP over without a gap.
	Moves func(director string, vip netip.Addr) bool
	// Planned returns a state with only another object, if its resource has been planned for a director.
	Planned func(other spec.Subject, director string) spec.Desired
}

// Present is an object as a director has it, under a key that the plan may be about to change.
type Present[Spec any] struct {
	Key  string
	Spec Spec
}

// ReplacedForUnknown warns of the replacement of a serving object, which known values might have avoided. Terraform fixes the action
// during the plan. An update is no alternative: it would leave the object in service if the value turned out to be another name.
func ReplacedForUnknown(title string) diag.Diagnostic {
	return outage{diag.NewWarningDiagnostic("Replacing "+title+" Can Cause an Outage",
		"A name, a virtual_server or another value that identifies the object is not known until apply. Terraform therefore replaces "+
			"the resource, even if that value turns out unchanged. Unless another resource takes the object over, clients are not served "+
			"from the destroy until the replacement is ready.\n\nTo avoid the outage, first apply only the source of the value, with "+
			"terraform apply -target=ADDRESS. Then plan again.")}
}

// outage is a warning that RejectOutages turns into an error.
type outage struct{ diag.Diagnostic }

// Equal lets Diagnostics.Append drop the duplicates of other directors.
func (o outage) Equal(other diag.Diagnostic) bool {
	same, isOutage := other.(outage)
	return isOutage && o.Diagnostic.Equal(same.Diagnostic)
}

// RejectOutages replaces the warnings of ReplacedForUnknown with errors. isExempt is called only if there is one.
func RejectOutages(diags diag.Diagnostics, isExempt func() bool) {
	for i, d := range diags {
		if _, isOutage := d.(outage); isOutage && !isExempt() {
			diags[i] = diag.NewErrorDiagnostic(d.Summary(), d.Detail()+" To accept the outage instead, set verify_changes = false in "+
				"the provider block, or LVS_VERIFY_CHANGES=false.")
		}
	}
}
