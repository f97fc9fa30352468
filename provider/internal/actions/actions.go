// Package actions implements the actions lvs_drain and lvs_failover.
package actions

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/action"
	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

// Data is what the provider configures its actions with.
type Data struct {
	Cluster *cluster.Cluster
	Impact  *impact.Plan
}

// clusterAction implements what all actions share. An action runs once, when it is invoked: no state records it, and no
// plan reverts it.
type clusterAction struct {
	// typeName is the type name of the action. verb names it in summaries of diagnostics.
	typeName, verb string
	cluster        *cluster.Cluster
	impact         *impact.Plan
}

func (a *clusterAction) Metadata(_ context.Context, _ action.MetadataRequest, resp *action.MetadataResponse) {
	resp.TypeName = a.typeName
}

func (a *clusterAction) Configure(_ context.Context, req action.ConfigureRequest, _ *action.ConfigureResponse) {
	data, _ := req.ProviderData.(Data) // empty before the provider is configured
	a.cluster, a.impact = data.Cluster, data.Impact
}

// ready reports whether the provider is configured, and adds an error if not.
func (a *clusterAction) ready(diags *diag.Diagnostics) bool {
	if a.cluster == nil {
		diags.AddError("Unable to "+a.verb, diagnostic.NotConfigured)
	}
	return a.cluster != nil
}

// addErrors adds an error for each failure. Where on_unreachable allows it, a director that does not respond is a warning,
// as long as another one has succeeded.
func (a *clusterAction) addErrors(diags *diag.Diagnostics, failed map[string]error, succeeded int) {
	maySkip := a.cluster.OnUnreachable == cluster.UnreachableIsWarning && succeeded > 0
	for _, name := range slices.Sorted(maps.Keys(failed)) {
		err := failed[name]
		if maySkip && client.IsUnreachable(err) {
			diags.AddWarning("Director Unreachable",
				fmt.Sprintf("director %s was skipped: %s", name, diagnostic.UnreachableText(err)))
			continue
		}
		diags.AddError("Unable to "+a.verb, err.Error())
	}
}
