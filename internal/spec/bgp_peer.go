package spec

import (
	"fmt"
	"math"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// BGPPeer is a router to which a director announces addresses (BGP, RFC 4271). The director calls it, and takes no routes
// from it.
type BGPPeer struct {
	Address         netip.Addr `json:"address" doc:"address of the router on a network of the director; routes of its family are announced to it"`
	RemoteAS        int64      `json:"remote_as" minimum:"1" maximum:"4294967295" doc:"number of the router's autonomous system"`
	LocalAS         int64      `json:"local_as" minimum:"1" maximum:"4294967295" doc:"number of the director's autonomous system"`
	HoldTime        Duration   `json:"hold_time" required:"false" doc:"default 9s; after so long without a message the other side counts as gone; 3s to 18h12m15s in whole seconds"`
	BFD             *BFD       `json:"bfd,omitzero" required:"false" doc:"notices within a moment that the way to the router is cut (RFC 5880)"`
	GracefulRestart Duration   `json:"graceful_restart,omitzero" required:"false" doc:"how long the router keeps the routes of an agent that ends without a word, so that its successor can go on; 1s to 4095s in whole seconds; left out, not at all; needs bfd"`
	Password        Secret     `json:"password,omitempty" required:"false" maxLength:"80" doc:"key that TCP segments are signed with (RFC 2385), at most 80 bytes; taken, and never answered"`
	PasswordVersion int        `json:"password_version,omitzero" required:"false" minimum:"0" doc:"a number of your own that goes with password, and is answered"`
	SourceAddress   netip.Addr `json:"source_address,omitzero" required:"false" doc:"address of the director that the session comes from; left out, the one on the way to the router"`
	RouterID        netip.Addr `json:"router_id,omitzero" required:"false" doc:"BGP identifier of the director, written as an IPv4 address; left out, the address of its sessions"`
}

// BFD says how soon the way to a router counts as cut: after multiplier intervals without a packet.
type BFD struct {
	Interval   Duration `json:"interval" required:"false" doc:"default 300ms; time between two packets, 10ms to 10s"`
	Multiplier int      `json:"multiplier" minimum:"2" maximum:"50" required:"false" default:"3" doc:"how many may be missed"`
}

// Limits of a BGP peer.
const (
	maxAS              = math.MaxUint32
	minHoldTime        = 3 * time.Second // RFC 4271 §4.2
	maxHoldTime        = 65535 * time.Second
	maxGracefulRestart = 4095 * time.Second // RFC 4724 §3
	minBFDInterval     = 10 * time.Millisecond
	maxBFDInterval     = 10 * time.Second
	maxTCPKey          = 80 // TCP_MD5SIG_MAXKEYLEN
)

// DefaultBGPPeer returns a peer in which everything that has a default has it.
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

func (v *BGPPeer) secrets() []secretField {
	return []secretField{{"/password", &v.Password, v.PasswordVersion}}
}

// Validate reports everything that is wrong with the values themselves.
func (v *BGPPeer) Validate() FieldErrors {
	var errs FieldErrors
	if problem := unicast(v.Address); problem != "" {
		errs.add("/address", "%s", problem)
	}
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
			errs.add("/graceful_restart", "without bfd the router would go on sending to a director that is cut off, for its hold time and %s more: add bfd", v.GracefulRestart)
		}
	}
	if n := len(v.Password); n > maxTCPKey {
		errs.add("/password", "it has %d bytes, and TCP takes at most %d", n, maxTCPKey)
	}
	if a := v.SourceAddress; a.IsValid() {
		if problem := unicast(a); problem != "" {
			errs.add("/source_address", "%s", problem)
		} else if v.Address.IsValid() && a.Is4() != v.Address.Is4() {
			errs.add("/source_address", "%s is not of the family of %s: use an address of that family", a, v.Address)
		}
	}
	if id := v.RouterID; id.IsValid() && (!id.Is4() || id.IsUnspecified()) {
		errs.add("/router_id", "%s is no BGP identifier: write a number as an IPv4 address, such as the director's own", id)
	}
	return errs
}

func (e *FieldErrors) autonomousSystem(pointer string, number int64) {
	if number < 1 || number > maxAS {
		e.add(pointer, "%d is no number of an autonomous system: use 1 to %d, for yourself 64512 to 65534 or 4200000000 to 4294967294", number, int64(maxAS))
	}
}

// seconds reports a duration that is out of range or that a protocol would round.
func (e *FieldErrors) seconds(pointer string, d Duration, least, most time.Duration) {
	switch {
	case d.Std() < least || d.Std() > most:
		e.add(pointer, "%s is out of range: use %s to %s", d, least, most)
	case d.Std()%time.Second != 0:
		e.add(pointer, "%s is not a number of whole seconds: use %s", d, d.Std().Round(time.Second))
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
		case o.Address == v.Address:
			fit.Conflicts.add("/address", "%s is BGP peer %q already: a router is one peer", v.Address, other)
		case d.BGPPeers[name].RouterID.IsValid(): // a new router ID reaches the peers one at a time
		case v.RouterID.IsValid() && o.RouterID.IsValid() && v.RouterID != o.RouterID:
			fit.Conflicts.add("/router_id", "it is %s for BGP peer %q: a director has one", o.RouterID, other)
		}
	}
	return fit
}

// BGPPeerState is the state of a session.
type BGPPeerState struct {
	State   string    `json:"state" enum:"established,connecting,down," doc:"connecting: it is too early to say more; empty in the answer to a dry run of a new one"`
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
func (v BGPPeer) String() string { return fmt.Sprintf("%s (AS %d)", v.Address, v.RemoteAS) }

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
		return fmt.Errorf("anycast address %s is announced to BGP peer %q: take the peer out there first", strings.Join(users, ", "), name)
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
