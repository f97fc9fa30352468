package vrrp

import (
	"fmt"
	"net/netip"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Mismatch is a difference between another router's adverts and our configuration. The adverts may have been accepted
// or dropped.
type Mismatch string

// The mismatches.
const (
	// MismatchPseudoHeader means that the IPv4 checksum includes a pseudo-header, which is keepalived's default.
	MismatchPseudoHeader Mismatch = "checksum_rfc5798"
	// MismatchVirtualRouterID means that another virtual router has our id and none of our addresses. Its adverts are
	// dropped, except with a virtual MAC.
	MismatchVirtualRouterID Mismatch = "virtual_router_id"
	// MismatchAddresses means that the virtual addresses differ. The adverts are accepted, because otherwise two routers
	// would be active while the addresses are changed on one after the other (RFC 9568 §7.1).
	MismatchAddresses Mismatch = "address_list"
	// MismatchInterval means that the interval differs. Version 3 allows that (§7.1).
	MismatchInterval Mismatch = "interval"
	// MismatchTwoOwners means that both routers have priority 255 (§7.1, erratum 8298).
	MismatchTwoOwners Mismatch = "two_owners"
	// MismatchVersion means that the VRRP version differs. Such adverts are dropped (§7.1), so both routers may be active.
	MismatchVersion Mismatch = "version"
	// MismatchAuthentication means that the password or authentication type differs. Such adverts are dropped (RFC 3768
	// §7.1).
	MismatchAuthentication Mismatch = "authentication"
	// The remaining mismatches are named after their drop reasons.
	MismatchTTL          Mismatch = Mismatch(packet.DropTTL)
	MismatchDestination  Mismatch = Mismatch(packet.DropDestination)
	MismatchOwnAddress   Mismatch = Mismatch(packet.DropOwn)
	MismatchPeer         Mismatch = Mismatch(packet.DropPeer)
	MismatchChecksum     Mismatch = Mismatch(packet.DropChecksum)
	MismatchNoAddress    Mismatch = Mismatch(packet.DropCount)
	MismatchFirstAddress Mismatch = Mismatch(packet.DropAddress)
	MismatchHMACMissing  Mismatch = Mismatch(packet.DropHMACMissing)
	MismatchHMACKey      Mismatch = Mismatch(packet.DropHMACKey)
	MismatchHMACClock    Mismatch = Mismatch(packet.DropHMACClock)
	MismatchHMACReplay   Mismatch = Mismatch(packet.DropHMACReplay)
	// MismatchHMACUnexpected means that the adverts are signed, and the instance has no auth_hmac. They are accepted.
	MismatchHMACUnexpected Mismatch = "hmac_unexpected"
)

const numMismatches = 19

func allMismatches() [numMismatches]Mismatch {
	return [...]Mismatch{
		MismatchPseudoHeader,
		MismatchVirtualRouterID,
		MismatchAddresses,
		MismatchInterval,
		MismatchTwoOwners,
		MismatchVersion,
		MismatchAuthentication,
		MismatchTTL,
		MismatchDestination,
		MismatchOwnAddress,
		MismatchPeer,
		MismatchChecksum,
		MismatchNoAddress,
		MismatchFirstAddress,
		MismatchHMACMissing,
		MismatchHMACKey,
		MismatchHMACClock,
		MismatchHMACReplay,
		MismatchHMACUnexpected,
	}
}

// mismatchOf returns the mismatch behind a dropped advert, or "".
//
// A drop is a mismatch if the sender may be active for the same virtual router: nothing else would report that split
// brain. Malformed datagrams, unknown VRIDs and floods are not mismatches.
func mismatchOf(drop packet.DropReason) Mismatch {
	switch drop {
	case packet.DropForeign:
		return MismatchVirtualRouterID
	case packet.DropVersion:
		return MismatchVersion
	case packet.DropAuthentication:
		return MismatchAuthentication
	case packet.DropInterval:
		return MismatchInterval
	case packet.DropOwner:
		return MismatchTwoOwners
	case packet.DropTTL, packet.DropDestination, packet.DropOwn, packet.DropPeer, packet.DropChecksum, packet.DropCount, packet.DropAddress,
		packet.DropHMACMissing, packet.DropHMACKey, packet.DropHMACClock, packet.DropHMACReplay:
		return Mismatch(drop)
	}
	return ""
}

// remedy joins the results of explain, for logs and events.
func (o Mismatch) remedy() string {
	message, fix := o.explain()
	return spec.Warning{Message: message, Fix: fix}.String()
}

// explain returns the effect of a mismatch and how to fix it.
func (o Mismatch) explain() (message, fix string) {
	switch o {
	case MismatchPseudoHeader:
		return "another router includes a pseudo-header in IPv4 checksums, as keepalived does; it may drop this director's adverts, and then both are active",
			`set checksum_compatibility = "rfc5798" while that router is a member`
	case MismatchVirtualRouterID:
		return "another virtual router on this network has the same virtual_router_id for other addresses",
			"give one of them an unused ID; until then its adverts are ignored, but with virtual_mac the lower priority yields, because both have the same MAC; if the two should be one virtual router, give both the same virtual_addresses"
	case MismatchAddresses:
		return "another router has different virtual_addresses",
			"use the same list on both; keepalived up to 2.3.2 drops adverts with a different list, and then both are active"
	case MismatchInterval:
		return "another router has a different advertisement_interval",
			"use the same interval on both; in version 2 its adverts are dropped, and then both are active"
	case MismatchTwoOwners:
		return "another router also has priority 255",
			"only one router can own the virtual addresses"
	case MismatchVersion:
		return "another router uses a different VRRP version; its adverts are dropped, and then both are active",
			"use the same version on both"
	case MismatchAuthentication:
		return "another router has a different auth_pass, or none; its adverts are dropped, and then both are active",
			"use the same auth_pass on both; Terraform applies a corrected auth_pass_wo only if you also increase auth_pass_wo_version (in main.tf after lvs-agent convert)"
	case MismatchTTL:
		return "another router's adverts are dropped because their TTL or hop limit is too low, so both may be active",
			"set its TTL to 255 (keepalived: unicast_ttl 255), or, for routed unicast, set unicast_minimum_ttl"
	case MismatchDestination:
		return "another router sends its adverts elsewhere, to the multicast group or to another address of this director; they are dropped, and both may be active",
			"use multicast on both or unicast on both, and configure that router with this director's unicast_address"
	case MismatchOwnAddress:
		return "adverts come from this director's own address, and are dropped",
			"another host also has the address, and both may be active, or the network reflects adverts; give each director its own address"
	case MismatchPeer:
		return "a router that is not a unicast peer sends adverts; they are dropped, and both may be active",
			"make it a member, add it to additional_unicast_peers, or stop it"
	case MismatchChecksum:
		return "another router's adverts have a wrong checksum and are dropped, so both may be active",
			"with keepalived, remove old_unicast_checksum; otherwise the network is corrupting them"
	case MismatchNoAddress:
		return "another router's adverts carry no address and are dropped, so both may be active",
			"configure the same virtual_addresses on that router (keepalived: virtual_ipaddress instead of virtual_ipaddress_excluded)"
	case MismatchFirstAddress:
		return "another router's adverts do not begin with a link-local address and are dropped, so both may be active",
			"put the link-local address first on that router, as in virtual_addresses"
	case MismatchHMACMissing:
		return "another router's adverts are not signed; enforce mode drops them, so both may be active",
			"configure the same auth_hmac on that router; if it is not yours, find out who sends the adverts"
	case MismatchHMACKey:
		return "another router's adverts are signed with an unknown key; enforce mode drops them, so both may be active",
			"use the same secret under the same key ID on every router; if in doubt, rotate to a new ID"
	case MismatchHMACClock:
		return "the timestamps in another router's adverts differ from this clock by more than half of time_window; beyond the window, enforce mode can drop them, so both may be active",
			"synchronize the clocks with NTP, or raise auth_hmac.time_window; if the clocks agree, a host is replaying old adverts"
	case MismatchHMACReplay:
		return "another router's adverts are older than ones already received; enforce mode drops them, so both may be active",
			"if that router's clock was set back, restart the agent on this director; otherwise a host is replaying adverts"
	case MismatchHMACUnexpected:
		return "another router signs its adverts, and this instance has no auth_hmac; that router may drop ours, so both may be active",
			"configure the same auth_hmac here"
	}
	return "", ""
}

// mismatchCounts counts adverts by mismatch. Readers of a port write it, any goroutine may read it.
type mismatchCounts [numMismatches]struct {
	count atomic.Uint64
	// warned is when the mismatch last occurred, or 0 if there is nothing to warn about. source is the router that sent
	// the advert.
	warned atomic.Int64
	source atomic.Pointer[netip.Addr]
}

func (c *mismatchCounts) add(o Mismatch) {
	all := allMismatches()
	if i := slices.Index(all[:], o); i >= 0 {
		c[i].count.Add(1)
	}
}

// warningLifetime is how long a warning lasts after its last advert. It is long because the other router may send few
// adverts: a keepalived that drops ours still postpones its next advert for each of them.
const warningLifetime = time.Hour

const (
	// clashLifetime applies to an unrelated virtual router, whose silence hides no split brain. It exceeds the longest interval.
	clashLifetime = 5 * time.Minute
	// quietTime is the silence after which a warning has the time of its last advert. Before that, each advert would change it.
	quietTime = 10 * time.Second
)

func (o Mismatch) lifetime() time.Duration {
	if o == MismatchVirtualRouterID {
		return clashLifetime
	}
	return warningLifetime
}

// warn starts or renews a warning.
func (c *mismatchCounts) warn(o Mismatch, source netip.Addr, now time.Duration) {
	all := allMismatches()
	i := slices.Index(all[:], o)
	if i < 0 {
		return
	}

	// The source is replaced at most once a second, so that a flood from many sources does not allocate.
	last := c[i].source.Load()
	outdated := last != nil && *last != source && now-time.Duration(c[i].warned.Load()) > time.Second
	if last == nil || outdated {
		changed := source // a copy, so that source itself does not escape to the heap for every advert
		c[i].source.Store(&changed)
	}

	c[i].warned.Store(int64(now))
}

// resolve clears the warnings about a router after an advert without the mismatch. now is the time of that advert; warnings
// with the same time are about it.
func (c *mismatchCounts) resolve(source netip.Addr, now time.Duration) {
	for i := range c {
		last := c[i].warned.Load()
		aboutEarlierAdvert := last != 0 && last != int64(now)
		if aboutEarlierAdvert && *c[i].source.Load() == source {
			c[i].warned.Store(0)
		}
	}
}

// clearWarnings is called after a change of our configuration.
func (c *mismatchCounts) clearWarnings() {
	for i := range c {
		c[i].warned.Store(0)
	}
}

// warnings returns the current mismatches.
func (c *mismatchCounts) warnings(now time.Duration) (all spec.Warnings) {
	for i, o := range allMismatches() {
		last := time.Duration(c[i].warned.Load())
		silence := now - last
		if last == 0 || silence >= o.lifetime() {
			continue
		}

		message, fix := o.explain()
		w := spec.Warning{Code: spec.WarningOtherRouters, Message: fmt.Sprintf("%s (%s): %s", o, c[i].source.Load(), message), Fix: fix}
		if silence >= quietTime {
			w.Reason = spec.ReasonNotRecent
			w.Message += " (last seen at " + time.Now().Add(-silence).UTC().Format(time.RFC3339) + ", so it may have ended)"
		}
		all = append(all, w)
	}
	return all
}

func (c *mismatchCounts) counts() map[string]uint64 {
	var m map[string]uint64
	for i, o := range allMismatches() {
		if n := c[i].count.Load(); n > 0 {
			if m == nil {
				m = map[string]uint64{}
			}
			m[string(o)] = n
		}
	}
	return m
}

// rateLimit allows each message once a minute.
type rateLimit map[string]time.Duration

const logInterval = time.Minute

func (l rateLimit) allow(what string, now time.Duration) bool {
	if last, logged := l[what]; logged && now-last < logInterval {
		return false
	}
	l[what] = now
	return true
}
