package lifecycle

import (
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/drift"
)

// Read-only and limited credentials get placeholders for sensitive values. The ETag shows whether those are the values in the
// state. A placeholder never enters the state.

// revealed returns the observation with the sensitive values of known, if the director has the same ones.
func (o observation[Spec]) revealed(known Spec) observation[Spec] {
	o.spec = spec.Reveal(o.spec, known, o.etag)
	return o
}

// withoutPlaceholders replaces each spec that has placeholders with that of the model. The attributes then keep their values,
// and the difference shows as drift of that director.
func withoutPlaceholders[Spec any](actual map[string]Spec, m Model[Spec]) map[string]Spec {
	usable := maps.Clone(actual)
	for director, v := range actual {
		if spec.HiddenFields(v) != nil {
			usable[director] = m.ToSpec(director)
		}
	}
	return usable
}

// rejectHiddenImport reports an object that cannot be imported completely.
func (r *clusterResource[Spec, State, M]) rejectHiddenImport(diags *diag.Diagnostics, key string, actual map[string]Spec) {
	for _, director := range slices.Sorted(maps.Keys(actual)) {
		if hidden := drift.HiddenFields(actual[director]); hidden != nil {
			diags.AddError(r.unableTo("Import"), fmt.Sprintf("On %s: read-only and limited credentials do not get %s of %s %q. "+
				"Import it with a token or a certificate that has the scope write.",
				director, spec.FirstFew(hidden), r.kind.specKind(), key))
			return
		}
	}
}
