package doctor

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func firewallZone() Cause {
	return Cause{
		Name:    "firewall_zone",
		Symptom: "With `virtual_mac`, clients cannot connect: the macvlan is in firewalld's default zone",
		Remedy:  "Run the printed commands, which move it to the zone of its parent interface",
		find:    inFirewall((*survey).zoneChanges),
	}
}

// wrongZone reports whether a flow is dropped on a macvlan that is in the default zone while its parent is not.
func (s *survey) wrongZone(f flows.Flow) (zoneChange, bool) {
	if f.Parent == "" {
		return zoneChange{}, false
	}

	zoneOn := func(iface string) string {
		p := f.Packet
		p.In = iface
		return s.ZoneOf(p)
	}
	change := zoneChange{from: zoneOn(f.Packet.In), to: zoneOn(f.Parent)}
	differsFromParent := change.to != "" && change.from != change.to
	strandedInDefaultZone := differsFromParent && change.from == zoneOn("")
	if !strandedInDefaultZone {
		return change, false
	}

	droppedByZone := slices.ContainsFunc(s.Blocks(f.Packet), func(b firewall.Block) bool { return b.Zone() != "" })
	return change, droppedByZone
}

// zoneChanges opens the new zone for all flows of a macvlan before it moves the macvlan, so that none is interrupted.
func (s *survey) zoneChanges() (all spec.Warnings) {
	for _, iface := range slices.Sorted(maps.Keys(s.misplaced)) {
		var advice firewall.Advice
		for _, f := range s.flows {
			if f.Packet.In != iface || f.AnyPort {
				continue
			}
			for _, b := range s.blocks(f, f.Packet) {
				if !s.isReversePathFilter(f, b) {
					advice.Add(s.Allow(b))
				}
			}
		}

		change := s.misplaced[iface]
		advice.Add(firewall.JoinZone(iface, change.to))
		all = append(all, spec.Warning{
			Object: spec.Subject{Name: iface},
			Fix:    advice.String(),
			Message: fmt.Sprintf("the firewall (firewalld) drops traffic on this virtual MAC interface: it is in the default zone %s, "+
				"and its parent is in the zone %s", change.from, change.to),
		})
	}
	return all
}
