package doctor

import (
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func firewallReversePath() Cause {
	return Cause{
		Name:    "firewall_rpfilter",
		Symptom: "With `virtual_mac`, IPv6 clients cannot connect: firewalld's strict reverse-path filter drops them",
		Remedy:  "Set `IPv6_rpfilter=loose` in `/etc/firewalld/firewalld.conf` (`no` before firewalld 2.2)",
		find:    inFirewall((*survey).reversePathDrops),
	}
}

func (s *survey) reversePathDrops() spec.Warnings {
	for _, f := range s.flows {
		if slices.ContainsFunc(s.Blocks(f.Packet), func(b firewall.Block) bool { return s.isReversePathFilter(f, b) }) {
			return spec.Warnings{{
				Object: spec.Subject{Name: "IPv6_rpfilter"},
				Fix:    s.RelaxReversePath().String(),
				Message: fmt.Sprintf("it is strict, so the firewall (firewalld) drops clients of %s that arrive on %s and are routed by %s",
					f.Object, f.Packet.In, f.Parent),
			}}
		}
	}
	return nil
}

// isReversePathFilter reports whether firewalld drops a flow only because of the interface that it arrives on.
func (s *survey) isReversePathFilter(f flows.Flow, b firewall.Block) bool {
	early := func(b firewall.Block) bool {
		return b.Manager() == firewall.Firewalld && b.Hook() == firewall.Prerouting
	}
	f.Packet.Asymmetric = false
	return early(b) && !slices.ContainsFunc(s.Blocks(f.Packet), early)
}
