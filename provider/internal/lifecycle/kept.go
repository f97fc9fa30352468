package lifecycle

import (
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
)

// keptExplanations describes why a destroy leaves an object in service, and how to delete it.
var keptExplanations = map[spec.KeptReason]string{
	spec.KeptOtherOwner: "Another Terraform resource owns it: that resource imported, adopted or replaced it, or this " +
		"state is older than the last apply. If no configuration manages it, import it and destroy it again.",
	spec.KeptUnknownPlan: "A saved plan from another directory moves it to another resource, and Terraform does not report which plan it is " +
		"applying. If this configuration no longer has the object, import it and destroy it again. To " +
		"identify saved plans, set plan_id in the provider block.",
	spec.KeptHasServers: "It still has real servers of other Terraform resources. The director deletes it when the " +
		"last of them is destroyed.",
}

// warnOfKept reports an object that outlasts its resource, unless the plan gives it to another one. kept has the
// reason of each director.
func (r *clusterResource[Spec, State, M]) warnOfKept(diags *diag.Diagnostics, key, summary string,
	kept map[string]spec.KeptReason,
) {
	directors := map[spec.KeptReason][]string{}
	for _, name := range slices.Sorted(maps.Keys(kept)) {
		if reason := kept[name]; reason != "" && reason != spec.KeptTransferred {
			directors[reason] = append(directors[reason], name)
		}
	}

	for _, reason := range slices.Sorted(maps.Keys(directors)) {
		explanation, known := keptExplanations[reason]
		if !known {
			explanation = fmt.Sprintf("The agent gives the reason %q.", reason)
		}

		// Terraform merges warnings with the same summary, so the summary names the object.
		diags.AddWarning(fmt.Sprintf("%s %s %s", r.kind.Title, key, summary),
			fmt.Sprintf("%s %q stays in service on %s. %s", r.kind.specKind(), key, diagnostic.JoinNames(directors[reason]), explanation))
	}
}
