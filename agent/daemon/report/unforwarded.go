package report

import (
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// unforwarded returns the first nat server of each address family whose responses this host does not forward for good.
func (r *Reporter) unforwarded(derived []spec.DerivedSysctl) []spec.UnforwardedServer {
	d := r.Running()
	forwardingFrom := r.ForwardingFrom(d)
	cannotEnable := slices.ContainsFunc(derived, func(s spec.DerivedSysctl) bool {
		return recommended.IsForwardingSysctl(s.Name) && s.LeftOut != ""
	})

	first := map[spec.Family]spec.UnforwardedServer{}
	for name, servers := range d.RealServers {
		service := d.VirtualServers[name]

		// The agent repairs what it derives, so the operator has nothing to fix.
		if r.DerivesForwarding(d, &service) && !cannotEnable {
			continue
		}

		for at, server := range servers {
			if server.Method(&service) != spec.NAT {
				continue
			}
			forwarding := forwardingFrom(at.Addr())
			if forwarding == system.ForwardingOn {
				continue
			}

			found := spec.UnforwardedServer{VirtualServer: name, Address: at, AfterReboot: forwarding == system.ForwardingUntilReboot}
			family := spec.FamilyOf(at.Addr())
			if known, isKnown := first[family]; !isKnown || found.Compare(known) < 0 {
				first[family] = found
			}
		}
	}
	return slices.SortedFunc(maps.Values(first), spec.UnforwardedServer.Compare)
}
