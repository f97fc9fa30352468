package doctor

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func firewallTracking() Cause {
	return Cause{
		Name:    "firewall_tracking",
		Symptom: "The service's port is open, but connections hang or never close: a stateful firewall drops their later packets",
		Remedy:  "Run the printed commands. If `conntrack` is not derived for `nat` behind firewalld or ufw, set `sysctls = { conntrack = true }` in `lvs_ipvs_settings`",
		find:    inFirewall(func(s *survey) spec.Warnings { return s.misjudged().warnings() }),
	}
}

// misjudged returns the packets after a connection's first that would be dropped even with the service's port open.
func (s *survey) misjudged() (all blockages) {
	for _, f := range s.flows {
		closed := s.blocks(f, f.Packet)
		for _, later := range f.Later {
			later.Packet.UntrackedIfInvalid = s.AgentUntracks && !later.NAT
			for _, b := range s.blocks(f, later.Packet) {
				if !slices.ContainsFunc(closed, b.SameRule) {
					all.add(f.Object, flows.Describe(b.String(), later.What, later.Effect), s.allowLater(later, b))
				}
			}
		}
	}
	return all
}

func (s *survey) allowLater(later flows.Later, b firewall.Block) firewall.Advice {
	managed := b.Manager() == firewall.Firewalld || b.Manager() == firewall.UFW
	needsConntrack := managed && later.NAT && later.Packet.State != firewall.Established
	switch {
	case needsConntrack && s.conntrackFix != "":
		return firewall.Note(s.conntrackFix)
	case needsConntrack:
		return firewall.Note("set sysctls = { conntrack = true } in lvs_ipvs_settings, after you have fixed any firewall finding " +
			"of a dr or tunnel service")
	case b.Configurable():
		return s.Allow(b)
	}
	return firewall.Note("the agent's nftables table lvs-services prevents this, but is not in place: run lvs-agent upgrade, " +
		"and see lvs-agent status; on a kernel without nftables, accept the service's port before the rule that drops invalid packets")
}
