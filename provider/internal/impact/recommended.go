package impact

import (
	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ExplainRecommended says what recommended turns on for existing virtual servers, once for all of them. An upgrade of the provider
// plans that change without any edit. An apply does not refresh, and so does not repeat the text.
func (p *Plan) ExplainRecommended(c Change[spec.VirtualServer]) (diags diag.Diagnostics) {
	defer p.touch()()

	if p.explainedRecommended || !p.refreshed || !becomesRecommended(c) {
		return nil
	}
	p.explainedRecommended = true

	diags.AddWarning("Virtual Servers Get the Recommended Settings", "This plan turns on recommended, which is the default. The "+
		"directors then sync the connections of each virtual server on a VRRP instance over their API, so that those survive a "+
		"failover. A configured connection_sync stays in effect instead. The update does not interrupt traffic.\n\n"+
		"To keep plain IPVS, set recommended = false.")
	return diags
}

func becomesRecommended(c Change[spec.VirtualServer]) bool {
	for director, before := range c.Before {
		if !before.Spec.Recommended && c.After[director].Recommended {
			return c.Known("recommended")
		}
	}
	return false
}
