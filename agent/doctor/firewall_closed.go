package doctor

import (
	"context"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func firewallClosed() Cause {
	return Cause{
		Name:    "firewall_closed",
		Symptom: "This host's firewall drops a service's port, VRRP, connection sync, BGP, BFD, or the API between directors",
		Remedy:  "Run the printed commands. See [Host firewalls](firewalls.md)",
		find:    findFirewallClosed,
	}
}

func findFirewallClosed(_ context.Context, d *Director) (spec.Warnings, error) {
	s, err := d.firewall()
	if err != nil {
		return nil, err
	}

	// An instance can have a second finding, for its service ports, whose commands adverts_dropped has not printed.
	return slices.DeleteFunc(s.closed().warnings(), func(w spec.Warning) bool {
		return slices.ContainsFunc(d.found, func(o spec.Warning) bool {
			return o.Code == "adverts_dropped" && o.Object == w.Object && o.Fix == w.Fix
		})
	}), nil
}

// closed returns the flows whose first packet is dropped, except for those that firewall_zone and firewall_rpfilter report.
func (s *survey) closed() (all blockages) {
	for _, f := range s.flows {
		if _, moves := s.misplaced[f.Packet.In]; moves {
			continue
		}
		for _, b := range s.Blocks(f.Packet) {
			if !s.isReversePathFilter(f, b) {
				all.add(f.Object, flows.Describe(b.String(), f.What, f.Effect), s.allow(f, b))
			}
		}
	}
	return all
}

// allow returns how to let a flow pass. It never advises opening every port.
func (s *survey) allow(f flows.Flow, b firewall.Block) firewall.Advice {
	if !f.AnyPort {
		return s.Allow(b)
	}

	f.Packet.Asymmetric = false
	if !slices.ContainsFunc(s.Blocks(f.Packet), b.SameRule) {
		return firewall.Note("exempt " + f.Packet.In + " from the strict reverse-path filter, because responses leave by " + f.Parent)
	}
	return firewall.Note("make the rules for " + f.Parent + " match " + f.Packet.In + " too, or set service_ports to get the exact commands")
}

// openingFor returns the commands that open the firewall for an object, or "" if no rule is known to block it.
func (d *Director) openingFor(object spec.Subject) string {
	s, err := d.firewall()
	if err != nil {
		return "" // firewall_closed reports the error
	}
	for _, b := range s.closed() {
		if b.object == object {
			return b.advice.String()
		}
	}
	return ""
}
