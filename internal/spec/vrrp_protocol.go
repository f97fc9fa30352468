package spec

import (
	"fmt"
	"net/netip"
	"slices"
	"time"
)

// ChecksumCompatibility selects the checksum of outgoing IPv4 VRRPv3 adverts. Both variants are accepted on receipt.
type ChecksumCompatibility string

// The variants: over only the message (RFC 9568 §5.2.8), or with a pseudo-header, which is how keepalived and many others
// interpret RFC 5798.
const (
	ChecksumRFC9568 ChecksumCompatibility = "rfc9568"
	ChecksumRFC5798 ChecksumCompatibility = "rfc5798"
)

// ChecksumCompatibilities lists every ChecksumCompatibility.
func ChecksumCompatibilities() []string {
	return []string{string(ChecksumRFC9568), string(ChecksumRFC5798)}
}

// Limits of what adverts carry.
const (
	VRRPv2 = 2
	VRRPv3 = 3
	// MaxAuthPass is the length of version 2's authentication data in bytes (RFC 3768 §5.3.10).
	MaxAuthPass = 8
	// DefaultTTL distinguishes a neighbor's advert from one that was forwarded (RFC 9568 §5.1.1.3).
	DefaultTTL = 255
	// Version 2 counts whole seconds, in a byte (RFC 3768 §5.3.7).
	advertisementStepV2 = time.Second
	maxAdvertisementV2  = 255 * advertisementStepV2
)

// Family returns the family of the virtual addresses. A virtual router has only one (RFC 9568 §1). Without addresses it is
// that of the adverts.
func (v *VRRPInstance) Family() Family {
	if len(v.VirtualAddresses) == 0 {
		if v.UnicastSource.IsValid() {
			return FamilyOf(v.UnicastSource)
		}
		return IPv4
	}
	return FamilyOf(v.VirtualAddresses[0].Addr())
}

// Unicasts reports whether adverts go to known peers instead of a multicast group.
func (v *VRRPInstance) Unicasts() bool { return v.UnicastSource.IsValid() || len(v.UnicastPeers) > 0 }

// MinimumTTL is the least TTL or hop limit that an advert may arrive with.
func (v *VRRPInstance) MinimumTTL() int {
	switch {
	case !v.Unicasts():
		return DefaultTTL
	case v.UnicastMinimumTTL != 0:
		return v.UnicastMinimumTTL
	default:
		return v.UnicastTTL
	}
}

// FollowsChecksum reports whether the instance sends the form of checksum that it has last received.
func (v *VRRPInstance) FollowsChecksum() bool { return v.Recommended && v.ChecksumCompatibility == "" }

func (v *VRRPInstance) validateProtocol(errs *FieldErrors) {
	switch v.Version {
	case VRRPv2, VRRPv3:
	default:
		errs.add("/version", "%d is not a VRRP version: use 2 or 3; an instance cannot run both", v.Version)
	}
	v.validateInterval(errs)
	if !v.FollowsChecksum() {
		errs.oneOf("/checksum_compatibility", string(v.ChecksumCompatibility), ChecksumCompatibilities())
	}

	if v.Version == VRRPv2 {
		if !v.Accepts() {
			errs.add("/accept_mode", "VRRP version 2 has no Accept_Mode: omit it, or use version 3")
		}
		if v.Family() == IPv6 {
			errs.add("/version", "VRRP version 2 does not support IPv6: use version 3")
		}
		if v.ChecksumCompatibility == ChecksumRFC5798 {
			errs.add("/checksum_compatibility", "VRRP version 2 has only one checksum: omit it, or use version 3")
		}
	}

	v.validateAuthPass(errs)
}

// ValidateInterval reports what is wrong with the advertisement interval in the instance's version.
func (v *VRRPInstance) ValidateInterval() FieldErrors {
	var errs FieldErrors
	v.validateInterval(&errs)
	return errs
}

func (v *VRRPInstance) validateInterval(errs *FieldErrors) {
	step, longest := advertisementStep, maxAdvertisement
	if v.Version == VRRPv2 {
		step, longest = advertisementStepV2, maxAdvertisementV2
	}

	d := v.AdvertisementInterval.Std()
	switch {
	case v.Version == VRRPv2 && d%step != 0:
		errs.add("/advertisement_interval", "%s is not a whole number of seconds, which VRRP version 2 requires: use %s to %s, or version 3",
			d, Duration(step), Duration(longest))
	case d < step || d > longest:
		errs.add("/advertisement_interval", "%s is out of range: use %s to %s", d, Duration(step), Duration(longest))
	case d%step != 0:
		errs.add("/advertisement_interval", "%s is not a multiple of %s, the unit of VRRP version 3", d, step)
	}
}

// validateAuthPass never includes the password in an error.
func (v *VRRPInstance) validateAuthPass(errs *FieldErrors) {
	switch {
	case v.AuthPass == "":
		return
	case v.Version != VRRPv2:
		errs.add("/auth_pass", "VRRP version 3 has no authentication (RFC 9568 §9): use auth_hmac instead, or use version 2")
	case len(v.AuthPass) > MaxAuthPass:
		errs.add("/auth_pass", "the password has %d bytes, and an advert has room for %d: use a shorter one", len(v.AuthPass), MaxAuthPass)
	}

	for _, b := range []byte(v.AuthPass) {
		if b == 0 {
			errs.add("/auth_pass", "the password contains a NUL byte, which adverts use as padding: use another one")
			return
		}
	}
}

func (v *VRRPInstance) validateUnicast(errs *FieldErrors) {
	errs.within("/unicast_ttl", v.UnicastTTL, 1, DefaultTTL)
	if v.UnicastMinimumTTL != 0 {
		errs.within("/unicast_minimum_ttl", v.UnicastMinimumTTL, 1, DefaultTTL)
		if v.UnicastMinimumTTL > v.UnicastTTL {
			errs.add("/unicast_minimum_ttl", "%d is above unicast_ttl, which is %d: the directors would drop each other's adverts",
				v.UnicastMinimumTTL, v.UnicastTTL)
		}
	}

	if !v.Unicasts() {
		return
	}
	if len(v.UnicastPeers) == 0 {
		errs.add("/unicast_peers", "unicast needs the address of at least one other router")
	}
	if !v.UnicastSource.IsValid() {
		errs.add("/unicast_source", "unicast needs a source address on the interface for its adverts")
	} else {
		v.validatePeer(errs, "/unicast_source", v.UnicastSource)
	}

	seen := map[netip.Addr]bool{}
	for i, peer := range v.UnicastPeers {
		at := fmt.Sprintf("/unicast_peers/%d", i)
		switch {
		case peer == v.UnicastSource:
			errs.add(at, "%s is the director's own unicast address: each needs its own", peer)
		case seen[peer]:
			errs.add(at, "%s is listed twice: each director needs its own unicast address", peer)
		default:
			v.validatePeer(errs, at, peer)
		}
		seen[peer] = true
	}
}

func (v *VRRPInstance) validatePeer(errs *FieldErrors, at string, a netip.Addr) {
	switch problem := unicast(a); {
	case problem != "":
		errs.add(at, "%s", problem)
	case FamilyOf(a) != v.Family() && len(v.VirtualAddresses) == 0:
		errs.add(at, "%s is %s, and unicast_source is %s: use addresses of one family", a, FamilyOf(a), v.Family())
	case FamilyOf(a) != v.Family():
		errs.add(at, "%s is %s, and the virtual addresses are %s: adverts must use the family of their addresses", a, FamilyOf(a), v.Family())
	case v.carries(a):
		errs.add(at, "%s is a virtual address: it moves between directors, so use a fixed address", a)
	}
}

func (v *VRRPInstance) carries(a netip.Addr) bool {
	return slices.ContainsFunc(v.VirtualAddresses, func(p netip.Prefix) bool { return p.Addr() == a })
}

// linkLocal6 is fe80::/10, from which the first address of an IPv6 virtual router comes.
func linkLocal6(a netip.Addr) bool { return a.Is6() && a.IsLinkLocalUnicast() }

func (v *VRRPInstance) validateAddresses(errs *FieldErrors) {
	switch n := len(v.VirtualAddresses); {
	case n == 0 && !v.Unicasts():
		errs.add("/virtual_addresses", "at least one virtual address is required, such as 192.0.2.100/24; only a unicast instance can have none")
	case n == 0 && v.VirtualMAC:
		errs.add("/virtual_mac", "there are no virtual_addresses to use the virtual MAC: remove it")
	case n > MaxVirtualAddresses:
		errs.add("/virtual_addresses", "%d addresses do not fit in an advert: use at most %d", n, MaxVirtualAddresses)
	}

	seen := map[netip.Addr]bool{}
	for i, p := range v.VirtualAddresses {
		at := fmt.Sprintf("/virtual_addresses/%d", i)
		switch problem := unicast(p.Addr()); {
		case problem != "":
			errs.add(at, "%s", problem)
		case FamilyOf(p.Addr()) != v.Family():
			errs.add(at, "%s is %s, and the first address is %s: use a separate VRRP instance, which can have the same virtual_router_id",
				p, FamilyOf(p.Addr()), v.Family())
		case i == 0 && p.Addr().Is6() && !linkLocal6(p.Addr()):
			errs.add(at, "%s is not link-local: the first address of an IPv6 virtual router must be in fe80::/10 "+
				"(RFC 9568 §5.2.9), such as fe80::%x/64", p, v.VirtualRouterID)
		case p.Addr().IsLoopback():
			errs.add(at, "%s is a loopback address: it cannot move between directors", p)
		case p.Bits() == 0:
			errs.add(at, "%s has an invalid prefix length: use that of the subnet, or /%d", p, p.Addr().BitLen())
		case seen[p.Addr()]:
			errs.add(at, "%s is listed twice: remove one", p.Addr())
		}
		seen[p.Addr()] = true
	}
}

// DropsPacketsToVIPs reports whether accept_mode = false is in effect. The address owner always accepts (RFC 9568 §6.4.3).
func (v *VRRPInstance) DropsPacketsToVIPs() bool { return !v.Accepts() && v.Priority != OwnerPriority }
