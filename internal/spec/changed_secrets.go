package spec

import (
	"fmt"
	"maps"
	"path"
	"slices"
)

// GivenSecrets returns the JSON pointers of the secrets that v sets.
func GivenSecrets[Spec any](v *Spec) []string {
	all := secretsByPointer(v)
	maps.DeleteFunc(all, func(_ string, s secretField) bool { return *s.value == "" })
	return slices.Sorted(maps.Keys(all))
}

// UnversionedChanges warns about the secrets in v that differ from the stored ones under the same version. The result confirms
// a guess, so it is only for a client that may read secrets.
func UnversionedChanges[Spec any](v, stored *Spec) (all Warnings) {
	has, had := secretsByPointer(v), secretsByPointer(stored)
	for _, at := range GivenSecrets(v) {
		was, exists := had[at]
		sameVersion := exists && was.version == has[at].version
		if !sameVersion || *was.value == *has[at].value {
			continue
		}

		name := path.Base(at)
		all = append(all, Warning{
			Code: WarningSecretDiffers, Pointer: at,
			Message: name + " differs from the stored secret, but Terraform detects only a change of its version",
			Fix: fmt.Sprintf("to apply it, set %s_version = %d in the resource (in main.tf after lvs-agent convert), "+
				"or change the module input for that version", name, was.version+1),
		})
	}
	return all
}
