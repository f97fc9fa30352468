package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"
)

// AnycastAddress is a set of addresses that several directors serve at the same time. Each director announces them while it
// can serve them, and routers spread connections over the directors (ECMP).
type AnycastAddress struct {
	Addresses           []netip.Addr     `json:"addresses" doc:"the addresses, IPv4 or IPv6, without prefix length"`
	AdvertiseBy         AdvertiseBy      `json:"advertise_by" enum:"bgp,kernel_route,none" required:"false" default:"bgp" doc:"how routers learn the addresses: bgp (from the agent), kernel_route (from a local routing daemon that redistributes kernel routes) or none (static routes)"`
	Peers               []string         `json:"peers,omitempty" doc:"BGP peers that the addresses are advertised to"`
	Communities         []string         `json:"communities,omitempty" doc:"BGP communities attached to the routes, such as 65000:100"`
	OnFailure           AdvertiseFailure `json:"on_failure,omitempty" enum:"prepend,withdraw" required:"false" doc:"what a director does when it cannot serve: prepend keeps advertising as a last resort, with a longer AS path; withdraw withdraws the routes; default: prepend with bgp, otherwise withdraw"`
	WithdrawDelay       Duration         `json:"withdraw_delay" required:"false" doc:"default 5s, at most 5m; how long a stopping agent keeps serving after it withdraws the routes, so that routers can converge"`
	TrackVirtualServers []string         `json:"track_virtual_servers,omitempty" doc:"virtual servers that must be up; if omitted, at least one of those at the addresses must be up"`
	TrackScripts        []string         `json:"track_scripts,omitempty" doc:"check scripts that must pass"`
	Notify              map[string]Hook  `json:"notify,omitempty" doc:"hooks that are notified of each state change, keyed by a name that you choose"`
}

// AdvertiseBy specifies how an address is announced to routers.
type AdvertiseBy string

// The announcement methods.
const (
	AdvertiseByBGP         AdvertiseBy = "bgp"
	AdvertiseByKernelRoute AdvertiseBy = "kernel_route"
	AdvertiseByNobody      AdvertiseBy = "none"
)

// AdvertiseFailure is what a director does with an address that it cannot serve.
type AdvertiseFailure string

// The failure actions.
const (
	Prepend  AdvertiseFailure = "prepend"
	Withdraw AdvertiseFailure = "withdraw"
)

const (
	defaultWithdrawDelay = 5 * time.Second
	maxWithdrawDelay     = 5 * time.Minute
)

// DefaultAnycastAddress returns an object with all defaults applied.
func DefaultAnycastAddress() AnycastAddress {
	return AnycastAddress{AdvertiseBy: AdvertiseByBGP, WithdrawDelay: Duration(defaultWithdrawDelay)}
}

// UnmarshalJSONFrom fills in the defaults, and sorts the lists that are sets.
func (v *AnycastAddress) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain AnycastAddress
	*v = DefaultAnycastAddress()
	err := json.UnmarshalDecode(dec, (*plain)(v))
	for _, set := range [][]string{v.Peers, v.Communities, v.TrackVirtualServers, v.TrackScripts} {
		slices.Sort(set)
	}
	return err
}

// FailureAction returns the action of a director that cannot serve the addresses.
func (v *AnycastAddress) FailureAction() AdvertiseFailure {
	switch {
	case v.OnFailure != "":
		return v.OnFailure
	case v.AdvertiseBy == AdvertiseByBGP:
		return Prepend
	}
	return Withdraw
}

func (v *AnycastAddress) secrets() []secretField { return hookSecrets(v.Notify) }

// Validate reports all invalid fields.
func (v *AnycastAddress) Validate() FieldErrors {
	var errs FieldErrors
	if len(v.Addresses) == 0 {
		errs.add("/addresses", "an address is required, such as 192.0.2.100")
	}
	for i, a := range v.Addresses {
		at := fmt.Sprintf("/addresses/%d", i)
		switch problem := unicast(a); {
		case problem != "":
			errs.add(at, "%s", problem)
		case a.IsLoopback(), a.IsLinkLocalUnicast():
			errs.add(at, "%s is local to one host or network, so routers cannot route to it", a)
		case slices.Contains(v.Addresses[:i], a):
			errs.add(at, "%s is listed twice: remove one", a)
		}
	}

	methods := []string{string(AdvertiseByBGP), string(AdvertiseByKernelRoute), string(AdvertiseByNobody)}
	errs.oneOf("/advertise_by", string(v.AdvertiseBy), methods)
	v.validateAnnouncement(&errs)
	if d := v.WithdrawDelay.Std(); d < 0 || d > maxWithdrawDelay {
		errs.add("/withdraw_delay", "%s is out of range: use 0s to %s", d, maxWithdrawDelay)
	}

	references := map[string][]string{
		"/peers":                 v.Peers,
		"/track_virtual_servers": v.TrackVirtualServers,
		"/track_scripts":         v.TrackScripts,
	}
	for at, names := range references {
		for i, name := range names {
			if bad := misnamed(name); bad != "" {
				errs.add(fmt.Sprintf("%s/%d", at, i), "%s", bad)
			}
		}
	}
	errs.hooks(KindAnycastAddress, v.Notify, "")
	return errs
}

func (v *AnycastAddress) validateAnnouncement(errs *FieldErrors) {
	if v.OnFailure != "" {
		errs.oneOf("/on_failure", string(v.OnFailure), []string{string(Prepend), string(Withdraw)})
	}
	if v.AdvertiseBy == AdvertiseByBGP {
		if len(v.Peers) == 0 {
			errs.add("/peers", "at least one BGP peer is required; if a routing daemon or static routes advertise the addresses, "+
				"set advertise_by")
		}
		for i, community := range v.Communities {
			if _, err := ParseCommunity(community); err != nil {
				errs.add(fmt.Sprintf("/communities/%d", i), "%s", err)
			}
		}
		return
	}

	for _, field := range []struct {
		name  string
		given bool
	}{{"peers", len(v.Peers) > 0}, {"communities", len(v.Communities) > 0}, {"on_failure", v.OnFailure == Prepend}} {
		if field.given {
			errs.add("/"+field.name, "it applies only to the agent's own BGP, but advertise_by is %q: remove one of them", v.AdvertiseBy)
		}
	}
}

// ParseCommunity reads a BGP community (RFC 1997): 65000:100.
func ParseCommunity(text string) (uint32, error) {
	high, low, found := strings.Cut(text, ":")
	first, err := strconv.ParseUint(high, 10, 16)
	second, err2 := strconv.ParseUint(low, 10, 16)
	if !found || err != nil || err2 != nil {
		return 0, fmt.Errorf("%q is not a BGP community: write two numbers from 0 to 65535, such as 65000:100", text)
	}
	return uint32(first<<16 | second), nil
}

// AnycastState is what a director does with an address.
type AnycastState string

// The states.
const (
	AnycastAdvertised AnycastState = "advertised"
	AnycastLastResort AnycastState = "last_resort"
	AnycastWithdrawn  AnycastState = "withdrawn"
	AnycastNoPeer     AnycastState = "no_peer"
)

// AnycastStates lists every AnycastState.
func AnycastStates() []string {
	return []string{string(AnycastAdvertised), string(AnycastLastResort), string(AnycastWithdrawn), string(AnycastNoPeer)}
}

// Serves reports whether routers send connections to the director.
func (s AnycastState) Serves() bool { return s == AnycastAdvertised || s == AnycastLastResort }

// AnycastAddressState is the state of an address on a director.
type AnycastAddressState struct {
	State  AnycastState `json:"state" enum:"advertised,last_resort,withdrawn,no_peer," doc:"last_resort: it cannot serve, and routers use it only if no other director is left; no_peer: no router receives the routes; empty in a dry run of a create"`
	Reason string       `json:"reason,omitempty" doc:"why it is not advertised"`
	// Failover is set during a manual failover, which leaves the address to other directors.
	Failover bool `json:"failover,omitzero" doc:"it is withdrawn on request, or about to be, and stays so until the failover is deleted or the agent restarts"`
	// Waits is set after startup, while the director learns server health and the other directors' connections. It is not a problem.
	Waits        bool      `json:"waits,omitzero" doc:"it is about to be advertised, and reason shows what the director is waiting for, for at most a minute"`
	Since        time.Time `json:"since,omitzero" doc:"time of the last change of state"`
	LocalService Answer    `json:"local_service,omitzero" doc:"why this director does not serve the addresses, or may not, according to its trackers and hooks; omitted if nothing is wrong"`
	// Addresses are included for clients that do not read the spec.
	Addresses []netip.Addr `json:"addresses,omitempty" doc:"the addresses that are in this state"`
}

// IsTrouble reports whether a director should advertise the address, and does not.
func (s AnycastAddressState) IsTrouble() bool {
	expected := s.Failover || s.Waits || s.LocalService.Reason == ReasonStandby
	return s.State != AnycastAdvertised && !expected
}

// Summary returns the state and its reason as text.
func (s AnycastAddressState) Summary() string {
	text := strings.ReplaceAll(string(s.State), "_", " ")
	if s.Reason != "" {
		text += ": " + s.Reason
	}
	return text
}

func (s AnycastAddressState) condition(name string) Condition {
	c := Condition{State: string(s.State), Reason: s.Reason, Since: s.Since}
	if s.IsTrouble() {
		c.Problem = fmt.Sprintf("anycast address %s: %s", name, s.Summary())
		c.Serving = s.State.Serves()
	}
	return c
}

func sortedNames[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// AnycastObjects are the part of a Snapshot that is about anycast addresses.
type AnycastObjects struct {
	BGPPeers         map[string]Object[BGPPeer, BGPPeerState]               `json:"bgp_peers,omitempty"`
	AnycastAddresses map[string]Object[AnycastAddress, AnycastAddressState] `json:"anycast_addresses,omitempty"`
}

// AnycastStatus is the part of a Status that is about anycast addresses.
type AnycastStatus struct {
	BGPPeers         map[string]BGPPeerState        `json:"bgp_peers,omitempty"`
	AnycastAddresses map[string]AnycastAddressState `json:"anycast_addresses,omitempty"`
}
