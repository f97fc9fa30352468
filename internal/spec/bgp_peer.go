package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"
)

// BGPPeer is a router to which a director announces addresses (BGP, RFC 4271). The director initiates the session, and
// imports no routes.
type BGPPeer struct {
	Address         netip.Addr `json:"address" doc:"address of the router; routes of its family are advertised to it"`
	Interface       string     `json:"interface,omitempty" required:"false" doc:"interface through which a link-local IPv6 address is reached; only for such an address"`
	Multihop        int        `json:"multihop,omitzero" required:"false" minimum:"0" maximum:"255" doc:"maximum number of hops to a router on another network, 2 to 255; selects multihop BFD (RFC 5883) and sets the limit of ttl_security"`
	TTLSecurity     bool       `json:"ttl_security,omitzero" required:"false" doc:"drop BGP packets from further away than the router (RFC 5082); the router must send with TTL 255"`
	RemoteAS        int64      `json:"remote_as" minimum:"1" maximum:"4294967295" doc:"number of the router's autonomous system"`
	LocalAS         int64      `json:"local_as" minimum:"1" maximum:"4294967295" doc:"number of the director's autonomous system"`
	HoldTime        Duration   `json:"hold_time" required:"false" doc:"default 9s; the session goes down after this long without a message; 3s to 18h12m15s in whole seconds"`
	BFD             *BFD       `json:"bfd,omitzero" required:"false" doc:"detects a failed path to the router quickly (RFC 5880)"`
	GracefulRestart Duration   `json:"graceful_restart,omitzero" required:"false" doc:"how long the router keeps the routes of an agent that exits unexpectedly, so that its successor can resume; 1s to 4095s in whole seconds; disabled if omitted; requires bfd"`
	Password        Secret     `json:"password,omitempty" required:"false" maxLength:"80" doc:"TCP MD5 signature key (RFC 2385), at most 80 bytes; write-only"`
	PasswordVersion int        `json:"password_version,omitzero" required:"false" minimum:"0" doc:"version number that you choose for password; returned in responses"`
	SourceAddress   netip.Addr `json:"source_address,omitzero" required:"false" doc:"source address of the session; defaults to that of the route to the router"`
	RouterID        netip.Addr `json:"router_id,omitzero" required:"false" doc:"BGP identifier of the director, written as an IPv4 address; defaults to the address of its sessions"`
}

// BFD configures failure detection. The path to a router is down after multiplier intervals without a packet.
type BFD struct {
	Interval   Duration `json:"interval" required:"false" doc:"default 300ms; time between two packets, 10ms to 10s"`
	Multiplier int      `json:"multiplier" minimum:"2" maximum:"50" required:"false" default:"3" doc:"number of missed packets after which the session is down"`
}

// Limits of a BGP peer.
const (
	maxAS              = math.MaxUint32
	minHoldTime        = 3 * time.Second // RFC 4271 §4.2
	maxHoldTime        = 65535 * time.Second
	maxGracefulRestart = 4095 * time.Second // RFC 4724 §3
	minBFDInterval     = 10 * time.Millisecond
	maxBFDInterval     = 10 * time.Second
	maxTTL             = 255
	maxTCPKey          = 80 // TCP_MD5SIG_MAXKEYLEN
)

// DefaultBGPPeer returns a peer with all defaults applied.
func DefaultBGPPeer() BGPPeer { return BGPPeer{HoldTime: Duration(9 * time.Second)} }

// DefaultBFD returns the defaults of BFD.
func DefaultBFD() BFD { return BFD{Interval: Duration(300 * time.Millisecond), Multiplier: 3} }

// UnmarshalJSONFrom fills in the defaults.
func (v *BGPPeer) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain BGPPeer
	*v = DefaultBGPPeer()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

// UnmarshalJSONFrom fills in the defaults.
func (v *BFD) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain BFD
	*v = DefaultBFD()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

// External reports whether the router is in another autonomous system.
func (v *BGPPeer) External() bool { return v.RemoteAS != v.LocalAS }

// Router returns the address that identifies the router on a director. A link-local one has its interface as the zone.
func (v BGPPeer) Router() netip.Addr { return v.Address.WithZone(v.Interface) }

// Source returns SourceAddress in a form that a socket can bind.
func (v BGPPeer) Source() netip.Addr {
	if needsZone(v.SourceAddress) {
		return v.SourceAddress.WithZone(v.Interface)
	}
	return v.SourceAddress
}

// MinTTL returns the lowest TTL that a packet from the router may have.
func (v BGPPeer) MinTTL() int {
	if !v.TTLSecurity {
		return 1
	}
	return maxTTL + 1 - max(1, v.Multihop)
}

// LacksInterface reports a link-local address without an interface. Validate accepts that, because older agents stored it.
func (v BGPPeer) LacksInterface() (errs FieldErrors) {
	if needsZone(v.Address) && v.Interface == "" {
		errs.add("/interface", "%s is link-local: set interface to the interface that the router is on", v.Address)
	}
	return errs
}

func needsZone(a netip.Addr) bool { return a.Is6() && a.IsLinkLocalUnicast() }

func (v *BGPPeer) secrets() []secretField {
	return []secretField{{"/password", &v.Password, v.PasswordVersion}}
}

// Validate reports all invalid fields.
func (v *BGPPeer) Validate() FieldErrors {
	var errs FieldErrors
	v.validatePath(&errs)
	errs.autonomousSystem("/remote_as", v.RemoteAS)
	errs.autonomousSystem("/local_as", v.LocalAS)
	errs.seconds("/hold_time", v.HoldTime, minHoldTime, maxHoldTime)

	if b := v.BFD; b != nil {
		if d := b.Interval.Std(); d < minBFDInterval || d > maxBFDInterval {
			errs.add("/bfd/interval", "%s is out of range: use %s to %s", d, minBFDInterval, maxBFDInterval)
		}
		errs.within("/bfd/multiplier", b.Multiplier, 2, 50)
	}
	if v.GracefulRestart != 0 {
		errs.seconds("/graceful_restart", v.GracefulRestart, time.Second, maxGracefulRestart)
		if v.BFD == nil {
			errs.add("/graceful_restart", "without bfd, the router would keep sending traffic to an unreachable director for its "+
				"hold time plus %s: add bfd", v.GracefulRestart)
		}
	}

	if n := len(v.Password); n > maxTCPKey {
		errs.add("/password", "it has %d bytes, and TCP allows at most %d", n, maxTCPKey)
	}
	if a := v.SourceAddress; a.IsValid() {
		if problem := unicast(a); problem != "" {
			errs.add("/source_address", "%s", problem)
		} else if v.Address.IsValid() && a.Is4() != v.Address.Is4() {
			errs.add("/source_address", "%s is not in the address family of %s: use an address of that family", a, v.Address)
		}
	}
	if id := v.RouterID; id.Is6() || id.IsUnspecified() {
		errs.add("/router_id", "%s is not a valid BGP identifier: use an IPv4 address, such as the director's own", id)
	}
	return errs
}

// validatePath checks the settings that locate the router.
func (v *BGPPeer) validatePath(errs *FieldErrors) {
	if zone := v.Address.Zone(); zone != "" && needsZone(v.Address) {
		errs.add("/address", "%s has a zone: remove it, and set interface to %q", v.Address, zone)
	} else if problem := unicast(v.Address); problem != "" {
		errs.add("/address", "%s", problem)
	}

	if v.Interface != "" {
		errs.interfaceName("/interface", v.Interface)
		if v.Address.IsValid() && !needsZone(v.Address) {
			errs.add("/interface", "%s is not a link-local IPv6 address, so the routing table selects the interface: remove interface",
				v.Address)
		}
	}

	switch {
	case v.Multihop == 0:
	case v.Multihop < 2 || v.Multihop > maxTTL:
		errs.add("/multihop", "%d is out of range: use 2 to %d, or remove multihop for a directly connected router", v.Multihop, maxTTL)
	case v.Address.IsLinkLocalUnicast():
		errs.add("/multihop", "%s is link-local, so it is directly connected: remove multihop", v.Address)
	}
}

func (e *FieldErrors) autonomousSystem(pointer string, number int64) {
	if number < 1 || number > maxAS {
		e.add(pointer, "%d is not a valid AS number: use 1 to %d; the private ranges are 64512 to 65534 and 4200000000 to 4294967294",
			number, int64(maxAS))
	}
}

// seconds reports a duration that is out of range or that a protocol would round.
func (e *FieldErrors) seconds(pointer string, d Duration, least, most time.Duration) {
	switch {
	case d.Std() < least || d.Std() > most:
		e.add(pointer, "%s is out of range: use %s to %s", d, least, most)
	case d.Std()%time.Second != 0:
		e.add(pointer, "%s is not a whole number of seconds: use %s", d, d.Std().Round(time.Second))
	}
}

// FitBGPPeer reports how a peer of that name would fit the other objects.
func (d Desired) FitBGPPeer(name string, v BGPPeer) Fit {
	var fit Fit
	taken(&fit.Conflicts, "BGP peer", d.BGPPeers, name)

	for _, other := range sortedNames(d.BGPPeers) {
		o := d.BGPPeers[other]
		switch {
		case other == name:
		case o.Router() == v.Router():
			fit.Conflicts.add("/address", "%s is already BGP peer %q: a router can be only one peer", v.Router(), other)
		case d.BGPPeers[name].RouterID.IsValid():
			// A new router ID reaches the peers one at a time, so a peer that already has one may differ from the others.
		case v.RouterID.IsValid() && o.RouterID.IsValid() && v.RouterID != o.RouterID:
			fit.Conflicts.add("/router_id", "it is %s for BGP peer %q: a director has only one router ID", o.RouterID, other)
		}
	}
	return fit
}

// BGPPeerState is the state of a session.
type BGPPeerState struct {
	State   string    `json:"state" enum:"established,connecting,down," doc:"connecting: the outcome is not known yet; empty in a dry run of a create"`
	Reason  string    `json:"reason,omitempty" doc:"why there is no session, or what is wrong with it, and what to do"`
	Since   time.Time `json:"since,omitzero" doc:"time of the last change of state"`
	BFDDown bool      `json:"bfd_down,omitzero" doc:"the BGP session is up, but its BFD session is not"`
}

// States of a BGP peer.
const (
	PeerEstablished = "established"
	PeerConnecting  = "connecting"
	PeerDown        = "down"
)

// String names the peer as a sentence does.
func (v BGPPeer) String() string { return fmt.Sprintf("%s (AS %d)", v.Router(), v.RemoteAS) }

// renameAdvertisedTo updates the anycast addresses that are announced to a renamed BGP peer.
func (d Desired) renameAdvertisedTo(peer, name string) (changes []Change) {
	for _, address := range d.Advertisers(peer) {
		v := d.AnycastAddresses[address]
		v.Peers = slices.Clone(v.Peers)
		v.Peers[slices.Index(v.Peers, peer)] = name
		slices.Sort(v.Peers)
		changes = append(changes, Change{Kind: KindAnycastAddress, Key: address, Value: v})
	}
	return changes
}

func (d Desired) peerInUse(name string) error {
	if users := d.Advertisers(name); len(users) > 0 {
		return fmt.Errorf("anycast address %s is advertised to BGP peer %q: remove the peer from the address first",
			strings.Join(users, ", "), name)
	}
	return nil
}

func (s BGPPeerState) condition(name string) Condition {
	c := Condition{State: s.State, Reason: s.Reason, Since: s.Since}
	if s.State == PeerDown {
		c.Problem = fmt.Sprintf("BGP peer %s is down: %s", name, s.Reason)
	}
	return c
}
