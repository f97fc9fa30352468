package impact

import (
	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

const recommendedText = `This plan turns on recommended, which is the default. The directors then derive what you have omitted:

  - VIPs leave a director whose proxy, database role or router has failed, and stay up if a proxy's check fails everywhere.
  - In a planned move, connections to a proxy finish, and those to any other local service are reset.
  - Virtual servers sync their connections, default to the wrr scheduler, and keep the servers that passed last if the health ` +
	`page fails on all.
  - Real servers are probed if they have no check, and on the VIP with dr and tunnel.
  - Clients leave a failed or drained server even with persistence or a reused port, and nat gets forwarding.
  - A VIP that only has virtual servers no longer leads to SSH.

Values that you have set stay in effect. The update interrupts no traffic, and moves no healthy VIP. Afterward, lvs-agent status ` +
	`--json shows each derived value.

To keep plain VRRP and IPVS, set recommended = false.`

// ExplainRecommendedInstance says what recommended turns on for existing objects, once for all of them. An upgrade of the provider
// plans that change without any edit.
func (p *Plan) ExplainRecommendedInstance(c Change[spec.VRRPInstance]) diag.Diagnostics {
	return p.explainRecommended(becomes(c, func(v spec.VRRPInstance) bool { return v.Recommended }))
}

// ExplainRecommendedService is ExplainRecommendedInstance for a virtual server.
func (p *Plan) ExplainRecommendedService(c Change[spec.VirtualServer]) diag.Diagnostics {
	return p.explainRecommended(becomes(c, func(v spec.VirtualServer) bool { return v.Recommended }))
}

func (p *Plan) explainRecommended(turnsOn bool) (diags diag.Diagnostics) {
	defer p.touch()()

	// An apply does not refresh, and so does not repeat the text.
	if turnsOn && p.refreshed && !p.explainedRecommended {
		p.explainedRecommended = true
		diags.AddWarning("Resources Get the Recommended Settings", recommendedText)
	}
	return diags
}

func becomes[Spec spec.VRRPInstance | spec.VirtualServer](c Change[Spec], isRecommended func(Spec) bool) bool {
	for director, before := range c.Before {
		if !isRecommended(before.Spec) && isRecommended(c.After[director]) {
			return c.Known("recommended")
		}
	}
	return false
}

// Script returns a check script on a director as the plan leaves it. Terraform plans it before the instances that refer to it.
func (p *Plan) Script(director string, s *spec.Snapshot, name string) (_ spec.CheckScript, isKnown bool) {
	proposal := p.state.Proposal(cluster.ObjectID{Kind: spec.KindCheckScript, Key: name})
	if planned, isPlanned := proposal.On[director].CheckScripts[name]; isPlanned {
		return planned, proposal.Known("unit", "process", "tcp", "http", "dns", "postgresql", "mysql", "redis")
	}

	present, exists := s.CheckScripts[name]
	return present.Spec, exists
}
