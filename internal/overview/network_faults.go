package overview

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"net/url"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// This file finds the faults of a director's network, which show elsewhere as refused probes, a silent partner or blocked
// connection sync.

// networkFaults returns notices for all directors, because the verdict has the symptoms of all.
func networkFaults(c spec.Cluster) (all Problems) {
	for _, director := range byName(c.Directors) {
		add := func(t tier, found spec.Warnings) {
			for _, w := range found {
				w.Director = director.Name
				all = append(all, newProblem(w.WithStep(), FromDirector, t))
			}
		}
		add(tierLink, deadLinks(c, director.Status))
		add(tierLink, missingAddress(director.Status))
		add(tierNetwork, lostPool(c, director.Status))
	}
	return all
}

// isSymptomOf reports whether a connection limit, drift or a fault of the network can explain an outage.
func (p Problem) isSymptomOf(cause Problem) bool {
	onSameDirector := p.Director == cause.Director
	if cause.Code == spec.WarningConnectionLimit {
		return onSameDirector && hasReason(serving.PathFails, serving.PathLossy, serving.Unanswered)(p.Warning)
	}
	if cause.tier != tierLink && cause.tier != tierNetwork {
		return cause.Code == spec.WarningDrift && cause.tier == tierForwarding && onSameDirector && isForwardingFailure(p.Warning)
	}

	switch spec.Reason(p.Reason) {
	case serving.PathFails, serving.Intercepted:
		return onSameDirector && cause.Code != spec.WarningNeighborLost
	case serving.ChecksFail, serving.SorryServer, serving.NoRoute, serving.CutOff:
		isLostPool := cause.Code == spec.WarningServersUnreachable && cause.Object == p.Object
		return onSameDirector && (cause.tier == tierLink || isLostPool)
	case serving.TwoHolders:
		return cause.tier == tierLink
	}
	return false
}

// deadLinks returns the interfaces that a director needs, and that are down.
func deadLinks(c spec.Cluster, s *spec.Status) (all spec.Warnings) {
	for _, name := range slices.Sorted(maps.Keys(s.Facts.Interfaces)) {
		link := s.Facts.Interfaces[name]
		if link.Up && link.Running || !isConfigured(s, name) && !leadsToLostHost(c, s, link) {
			continue
		}

		w := spec.Warning{
			Code: spec.WarningLinkDown, Object: spec.Subject{Name: name},
			Message: "interface " + name + " has no carrier",
			Step:    spec.Inspect("check its cable, and the port at the other end", spec.ShellCommand("ip", "-s", "link", "show", name)),
		}
		if !link.Up {
			w.Message = "interface " + name + " is down"
			// ip link set would not restore its routes, and the director could then take the VIPs without them.
			w.Step.Advice = "unless that is intended, bring it up with the host's network manager"
		}
		all = append(all, w)
	}
	return all
}

// missingAddress returns the first interface that is up, but has no address from which an instance in fault could send adverts.
func missingAddress(s *spec.Status) spec.Warnings {
	for _, name := range slices.Sorted(maps.Keys(s.VRRPInstances)) {
		v := s.VRRPInstances[name]
		link := s.Facts.Interfaces[v.Interface]
		if !v.IsTrouble() || !link.Running || len(v.VirtualAddresses) == 0 {
			continue
		}

		family := spec.FamilyOf(v.VirtualAddresses[0].Addr())
		if !slices.ContainsFunc(link.Addresses, func(p netip.Prefix) bool { return spec.FamilyOf(p.Addr()) == family }) {
			return spec.Warnings{{
				Code: spec.WarningAddressMissing, Object: spec.Subject{Name: v.Interface},
				Message: fmt.Sprintf("interface %s has no %s address", v.Interface, family),
				Step:    spec.Inspect("restore it with the host's network manager", spec.ShellCommand("ip", "address", "show", v.Interface)),
			}}
		}
	}
	return nil
}

// isConfigured reports whether a VRRP instance or connection sync uses an interface.
func isConfigured(s *spec.Status, link string) bool {
	isTracker := func(t spec.TrackerStatus) bool {
		return t.Kind == spec.TrackerInterface && t.Name == link && t.IsAdverse()
	}
	for _, v := range s.VRRPInstances {
		if v.Interface == link || slices.ContainsFunc(v.Trackers, isTracker) {
			return true
		}
	}

	sync := cmp.Or(s.IPVSSettings.Master, s.IPVSSettings.Backup)
	return sync != nil && sync.Interface == link
}

// leadsToLostHost reports whether a silent director or a failing real server is on a subnet of an interface.
func leadsToLostHost(c spec.Cluster, s *spec.Status, link spec.NetworkInterface) bool {
	isOnLink := func(hostPort string) bool {
		host, err := netip.ParseAddrPort(hostPort)
		return err == nil && slices.ContainsFunc(link.Addresses, func(p netip.Prefix) bool { return p.Contains(host.Addr()) })
	}

	for _, partner := range c.Directors {
		if endpoint, err := url.Parse(partner.Endpoint); err == nil && partner.ErrorCode == spec.ContactSilent && isOnLink(endpoint.Host) {
			return true
		}
	}
	for _, service := range s.VirtualServers {
		for address, server := range service.RealServers {
			if server.IsTrouble() && isOnLink(address) {
				return true
			}
		}
	}
	return false
}

// lostPool returns the first service whose real servers all fail on a director, and pass on another one. A dead switch port
// that keeps its carrier shows only in this way.
func lostPool(c spec.Cluster, s *spec.Status) spec.Warnings {
	partners := byName(c.Directors)
	for _, name := range slices.Sorted(maps.Keys(s.VirtualServers)) {
		for _, partner := range partners {
			if reason := failsOnlyHere(s.VirtualServers[name], partner.Status.VirtualServers[name]); reason != "" {
				return spec.Warnings{{
					Code: spec.WarningServersUnreachable, Object: spec.KindVirtualServer.Named(name),
					Message: fmt.Sprintf("all real servers of %s fail their health checks, although some pass on %s: %s", name, partner.Name, reason),
					Step: spec.Inspect("check the switch port, VLAN, routes and firewalls between "+s.Name+" and the real servers",
						checkCommand(c, s.Name, spec.KindVirtualServer.Named(name))),
				}}
			}
		}
	}
	return nil
}

// failsOnlyHere returns one of the failures if all real servers fail here, and some of them pass there.
func failsOnlyHere(here, there spec.VirtualServerStatus) (failure string) {
	for address, server := range here.RealServers {
		if !server.IsTrouble() {
			return ""
		}

		// A server is healthy without a reason only after a round that passed.
		if other := there.RealServers[address]; other.Healthy && other.Reason == "" {
			failure = max(failure, address+": "+server.Reason)
		}
	}
	return failure
}
