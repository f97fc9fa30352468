package serving

import (
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// role is a director's relation to a VIP. Traffic goes to the directors with the highest role, from resigning up.
type role int

const (
	unmanaged  role = iota // no VRRP instance or anycast address has the VIP
	ineligible             // in fault, or withdrawn
	waiting                // starting, or held back
	backup                 // a VRRP backup that would take over
	resigning              // a VRRP router that keeps the VIPs only until its successor is active
	lastResort             // announces a demoted route
	holder                 // active, or announces a normal route
)

// position is a role with its explanation.
type position struct {
	role   role
	detail string
	// local is the LocalService of the object that has the position, or the failure of its network.
	local spec.Answer
	// relayed is set for a backup that follows the holder through its API.
	relayed bool
	// failedTakeover is No for a VRRP backup whose last takeover was undone.
	failedTakeover spec.Answer
	// network is the state of a holder's networks.
	network spec.NetworkState
}

func (c position) carries() bool { return c.role >= lastResort }

// hasClients is carries for a verdict. It includes a director that resigns, because a planned move is no outage.
func (c position) hasClients() bool { return c.role >= resigning }

// waits reports whether the director may take the VIP later, but not now.
func (c position) waits() bool { return c.role == waiting || c.role == resigning }

// reception is always Yes, because a backup takes over even if adverts are blocked. Its reason reports that they are.
func (c position) reception() spec.Answer {
	if c.relayed {
		return spec.Answer{Verdict: spec.VerdictYes, Reason: AdvertsBlocked, Detail: "it receives no adverts, and follows the active director through its API"}
	}
	return yes()
}

// or returns the stronger position. Ties are broken by text, so that map order does not show.
func (c position) or(other position) position {
	winsTie := other.role == c.role && other.detail < c.detail
	if other.role > c.role || winsTie {
		return other
	}
	return c
}

// Holds reports whether a director holds or announces a VIP, even as a last resort.
func Holds(s *spec.Snapshot, vip netip.Addr) bool {
	return vip.IsValid() && positionOn(s, vip).carries()
}

// HoldsAny reports whether a director is active in any VRRP instance or announces any address.
func HoldsAny(s *spec.Snapshot) bool { return positionOn(s, netip.Addr{}).carries() }

// Manages reports whether a VRRP instance or an anycast address of a director includes a VIP.
func Manages(s *spec.Snapshot, vip netip.Addr) bool { return locator(positionOn).manages(s, vip) }

// Carries reports whether a service's traffic goes through a director. A firewall mark may match any VIP.
func Carries(s *spec.Snapshot, name string) bool { return locator(positionOn).carries(s, name) }

// locator is positionOn, or a faster equivalent for many questions.
type locator func(s *spec.Snapshot, vip netip.Addr) position

func (positionOn locator) manages(s *spec.Snapshot, vip netip.Addr) bool {
	return vip.IsValid() && positionOn(s, vip).role != unmanaged
}

func (positionOn locator) carries(s *spec.Snapshot, name string) bool {
	service, exists := s.Service(name)
	return exists && positionOn.positionFor(s, service.Spec).carries()
}

// positionFor returns a director's position for the traffic of a service. The instance that the service follows counts only if
// the director does not manage the service's own VIP.
func (positionOn locator) positionFor(s *spec.Snapshot, v spec.VirtualServer) position {
	if s != nil && v.Follow != "" && !positionOn.manages(s, v.Address) {
		if instance, ok := s.VRRPInstances[v.Follow]; ok {
			return instancePosition(v.Follow, instance.Status)
		}
	}
	return positionOn(s, v.Address)
}

// positionOn returns a director's position for a VIP. The zero address matches any VIP.
func positionOn(s *spec.Snapshot, vip netip.Addr) position {
	if s == nil {
		return position{}
	}

	var c position
	for name, instance := range s.VRRPInstances {
		if !vip.IsValid() || includes(instance.Spec, vip) {
			c = c.or(instancePosition(name, instance.Status))
		}
	}
	return c.or(anycastPositionOn(s, vip))
}

func anycastPositionOn(s *spec.Snapshot, vip netip.Addr) (c position) {
	for name, anycast := range s.AnycastAddresses {
		if !vip.IsValid() || slices.Contains(anycast.Spec.Addresses, vip) {
			c = c.or(anycastPosition(name, anycast.Status))
		}
	}
	return c
}

func includes(v spec.VRRPInstance, vip netip.Addr) bool {
	return slices.ContainsFunc(v.VirtualAddresses, func(p netip.Prefix) bool { return p.Addr() == vip }) ||
		slices.ContainsFunc(v.ExcludedAddresses, func(x spec.ExcludedAddress) bool { return x.Address.Addr() == vip })
}

func instancePosition(name string, s spec.VRRPInstanceState) position {
	local := localAnswer(s)

	switch {
	case s.State == spec.InstanceActive:
		return position{role: holder, local: local, network: s.Network}
	case s.State == spec.InstanceFault:
		return position{role: ineligible, detail: fmt.Sprintf("VRRP instance %s is in fault: %s", name, s.Reason), local: local}
	case s.Resigning:
		return position{role: resigning, detail: fmt.Sprintf("VRRP instance %s is resigning", name), local: local, network: s.Network}
	case s.State != spec.InstanceBackup:
		return position{role: waiting, detail: fmt.Sprintf("VRRP instance %s is starting", name), local: local}
	case s.Reason != "":
		detail := fmt.Sprintf("VRRP instance %s: %s", name, s.Reason)
		return position{role: waiting, detail: detail, local: local, failedTakeover: lastTakeover(name, s)}
	}

	detail := fmt.Sprintf("VRRP instance %s is backup", name)
	return position{role: backup, detail: detail, local: local, relayed: s.AdvertsBlocked, failedTakeover: lastTakeover(name, s)}
}

func anycastPosition(name string, s spec.AnycastAddressState) position {
	c := position{role: ineligible, local: s.LocalService}
	switch {
	case s.State == spec.AnycastAdvertised:
		return position{role: holder, local: s.LocalService}
	case s.State == spec.AnycastLastResort:
		c.role = lastResort
	case s.Waits:
		c.role = waiting
	}

	c.detail = fmt.Sprintf("anycast address %s: %s", name, s.Summary())
	return c
}
