package bgp

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// verdict is what this director should do with an anycast address.
type verdict struct {
	state  spec.AnycastState
	reason string
	waits  bool // for a temporary condition to clear
	hold   holdPhase
}

// judge returns a verdict for each address, and the delay until the next evaluation.
func (a *Announcer) judge(desired spec.Desired, failure error) (verdicts map[string]verdict, again time.Duration) {
	unprepared, again := "", time.Duration(0)
	if len(desired.AnycastAddresses) > 0 {
		unprepared, again = a.Prepared()
	}
	scripts := a.Scripts.Scripts()
	verdicts = map[string]verdict{}
	waits := unprepared != ""
	for name, v := range desired.AnycastAddresses {
		unfit, waiting := a.unfit(desired, name, scripts)
		// Waiting delays a first announcement. It never withdraws a route, because all directors would do so together.
		was := a.verdicts[knownAs(a.verdicts, desired, spec.KindAnycastAddress, name)].state
		if !was.Serves() {
			was = spec.AnycastWithdrawn
		}
		switch {
		case a.leaving:
			verdicts[name] = verdict{state: spec.AnycastWithdrawn, reason: "the agent is stopping"}
		case a.away[name] && a.standsIn[name] && failure == nil && unprepared == "" && unfit == "":
			verdicts[name] = verdict{state: spec.AnycastLastResort, reason: "it was left to other directors, but none is known to advertise it"}
		case a.away[name]:
			verdicts[name] = verdict{state: spec.AnycastWithdrawn, reason: "it is left to other directors until lvs-agent failover --undo " + name}
		case failure != nil:
			verdicts[name] = verdict{state: spec.AnycastWithdrawn, reason: failure.Error()}
		case unprepared != "" && (was == spec.AnycastWithdrawn || was == spec.AnycastLastResort && unfit == ""):
			verdicts[name] = verdict{state: was, reason: unprepared, waits: true}
		case waiting:
			waits = true
			verdicts[name] = verdict{state: was, reason: unfit, waits: true}
		case unfit == "":
			verdicts[name] = a.advertise(desired, v)
		case v.FailureAction() == spec.Prepend && hasServices(desired, v):
			verdicts[name] = verdict{state: spec.AnycastLastResort, reason: unfit}
		default:
			verdicts[name] = verdict{state: spec.AnycastWithdrawn, reason: unfit}
		}
	}
	waits = a.admit(desired, verdicts) || waits
	if left := a.holdReconnecting(desired, verdicts); left > 0 && (again == 0 || left < again) {
		again = left
	}
	left, bfdDetectionDelay := time.Until(a.deadline), a.bfdDetectionDelay(desired.BGPPeers)
	if !waits || left <= 0 {
		left = bfdDetectionDelay
	}
	a.settled = a.settled || left <= 0
	if !a.settled && (again == 0 || left < again) {
		again = left
	}
	for _, until := range slices.AppendSeq(a.retained.deadlines(), maps.Values(a.returning)) {
		if left := time.Until(until); !until.IsZero() && (again == 0 || left < again) {
			again = max(left, time.Millisecond)
		}
	}
	return verdicts, again
}

// bfdDetectionDelay returns how long routers may take to detect through BFD that the previous process was killed. At that point
// they close any newer session, and drop the routes that graceful restart would have kept.
func (a *Announcer) bfdDetectionDelay(peers map[string]spec.BGPPeer) (longest time.Duration) {
	const margin = time.Second
	for _, v := range peers {
		if b := v.BFD; b != nil && v.GracefulRestart > 0 {
			interval := max(b.Interval, spec.DefaultBFD().Interval) // the router may want fewer packets
			longest = max(longest, time.Duration(b.Multiplier)*interval.Std()+margin)
		}
	}
	return longest - time.Since(a.began)
}

// longestWait is how long an address may wait before that counts as a problem.
const longestWait = time.Minute

// unfit returns why an address cannot be served here, or "". waiting means that first check results are pending.
func (a *Announcer) unfit(desired spec.Desired, name string, scripts map[string]spec.CheckScriptStatus) (reason string, waiting bool) {
	v := desired.AnycastAddresses[name]
	if reason, waiting = failingScript(v.TrackScripts, scripts); reason != "" && !waiting {
		return reason, false
	}
	services, enough := requiredServices(desired, v)
	if len(services) == 0 {
		return "no virtual server is at " + v.Addresses[0].String(), false
	}
	up, unknown := 0, 0
	var down []string
	for _, name := range services {
		switch isUp, known := a.Services.Service(name); {
		case isUp:
			up++
		case !known && time.Now().Before(a.deadline):
			unknown++
		default:
			down = append(down, name)
		}
	}
	switch {
	case a.isRecovering(name, up, len(down)):
		return fmt.Sprintf("virtual server %s has not recovered yet, although others have", strings.Join(down, ", ")), false
	case up >= enough:
		return reason, waiting
	case up+unknown >= enough:
		return "the first health checks have not finished yet", true
	}
	return "virtual server " + strings.Join(down, ", ") + " is down", false
}

// failingScript returns why one of the named scripts does not pass, or "". waiting means that it has no result yet.
func failingScript(names []string, scripts map[string]spec.CheckScriptStatus) (reason string, waiting bool) {
	for _, name := range names {
		switch script := scripts[name]; {
		case script.Passing:
		case !script.Known():
			reason, waiting = fmt.Sprintf("check script %s has not finished yet", name), true
		default:
			return fmt.Sprintf("check script %s fails: %s", name, script.Reason), false
		}
	}
	return reason, waiting
}

// isRecovering reports whether an address is recovering: all of its services were down, as on an isolated director, and are
// coming up one by one. It waits for the remaining ones no longer than for first check results.
func (a *Announcer) isRecovering(name string, up, down int) bool {
	until, was := a.returning[name]
	switch {
	case up == 0 && down > 0:
		a.returning[name] = time.Time{} // recovery has not started
	case was && down > 0 && until.IsZero():
		a.returning[name] = time.Now().Add(a.StartupHold)
		return a.StartupHold > 0
	case was && down > 0 && time.Now().Before(until):
		return true
	default:
		delete(a.returning, name)
	}
	return false
}

// requiredServices returns the virtual servers that an address depends on, and how many of them must be up.
func requiredServices(desired spec.Desired, v spec.AnycastAddress) (names []string, enough int) {
	if len(v.TrackVirtualServers) > 0 {
		return v.TrackVirtualServers, len(v.TrackVirtualServers)
	}
	return servicesAt(desired, v), 1
}

func hasServices(desired spec.Desired, v spec.AnycastAddress) bool {
	names, _ := requiredServices(desired, v)
	return len(names) > 0
}

func servicesAt(desired spec.Desired, v spec.AnycastAddress) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(desired.VirtualServers)) {
		if slices.Contains(v.Addresses, desired.VirtualServers[name].Address) {
			names = append(names, name)
		}
	}
	return names
}

// observe records the states of peers and addresses, and publishes the changes.
func (a *Announcer) observe(desired spec.Desired, verdicts map[string]verdict, warnings spec.Warnings) {
	sessions := a.Speaker.Peers()
	now := time.Now().Round(0)
	var events []spec.Event
	a.mu.Lock()
	defer func() {
		a.mu.Unlock()
		a.Publish(events...)
	}()

	peers := make(map[string]spec.BGPPeerState, len(desired.BGPPeers))
	for _, name := range slices.Sorted(maps.Keys(desired.BGPPeers)) {
		is := spec.BGPPeerState{State: spec.PeerDown, Reason: sessions[name].Reason, Since: now}
		switch {
		case sessions[name].Established:
			is.State = spec.PeerEstablished
			if is.BFDDown = is.Reason != ""; is.BFDDown { // nothing else can be wrong with an established session
				warnings = append(warnings, spec.Warning{Code: spec.WarningBFDDown, Object: spec.Subject{Name: name},
					Message: "BGP peer " + name + ": " + is.Reason})
			}
		case !a.settled:
			is.State, is.Reason = spec.PeerConnecting, "nothing is advertised until the director can serve"
		case sessions[name].Begins:
			is.State, is.Reason = spec.PeerConnecting, "the session is starting"
		}
		was := a.peers[knownAs(a.peers, desired, spec.KindBGPPeer, name)]
		if was.State == is.State {
			is.Since = was.Since
		} else if is.State != spec.PeerConnecting {
			from := was.State
			if from == spec.PeerConnecting {
				from = ""
			}
			events = append(events, changed(spec.KindBGPPeer, name, from, is.State, is.Reason))
		}
		peers[name] = is
	}
	addresses := make(map[string]spec.AnycastAddressState, len(verdicts))
	for name, v := range verdicts {
		is := spec.AnycastAddressState{State: v.state, Reason: v.reason, Since: now, Failover: a.away[name],
			Addresses: desired.AnycastAddresses[name].Addresses}
		reason, begins := unadvertisedReason(desired, name, peers)
		if reason == "" && v.hold == disconnected { // a session came up during this pass
			reason = v.reason
			a.wakeRun()
		}
		if reason != "" && v.state.Serves() {
			is.State, is.Reason = spec.AnycastNoPeer, reason
			if begins {
				is.State = spec.AnycastWithdrawn
			}
		}
		if was, known := a.addresses[knownAs(a.addresses, desired, spec.KindAnycastAddress, name)]; known && was.State == is.State {
			is.Since = was.Since
		} else {
			events = append(events, changed(spec.KindAnycastAddress, name, string(was.State), string(is.State), is.Reason))
		}
		is.Waits = v.waits && now.Sub(is.Since) < longestWait
		addresses[name] = is
	}
	a.peers, a.addresses, a.warnings = peers, addresses, warnings
}

// knownAs returns the name under which the last pass knew an object, which may have been renamed since.
func knownAs[V any](states map[string]V, desired spec.Desired, kind spec.Kind, name string) string {
	if _, known := states[name]; known {
		return name
	}
	return desired.RenamedFrom(kind, name)
}

// unadvertisedReason returns why one of the addresses is advertised to no router, or "". begins means that a session is
// still starting.
func unadvertisedReason(desired spec.Desired, name string, peers map[string]spec.BGPPeerState) (reason string, begins bool) {
	v := desired.AnycastAddresses[name]
	if v.AdvertiseBy != spec.AdvertiseByBGP {
		return "", false
	}
	for _, a := range v.Addresses {
		if reason, begins := unadvertisedReasonOf(desired, a, v.Peers, peers); reason != "" {
			return reason, begins
		}
	}
	return "", false
}

// unadvertisedReasonOf returns why an address is advertised to no peer of its family, or "".
func unadvertisedReasonOf(desired spec.Desired, a netip.Addr, of []string, peers map[string]spec.BGPPeerState) (reason string, begins bool) {
	var reasons []string
	for _, peer := range of {
		v, known := desired.BGPPeers[peer]
		switch is := peers[peer]; {
		case !known:
			reasons = append(reasons, fmt.Sprintf("BGP peer %s does not exist", peer))
		case v.Address.Is4() != a.Is4():
		case is.State == spec.PeerEstablished:
			return "", false
		default:
			begins = begins || is.State == spec.PeerConnecting
			reasons = append(reasons, fmt.Sprintf("BGP peer %s: %s", peer, is.Reason))
		}
	}
	if reasons == nil { // validation rejects this, but the peer may change later
		return fmt.Sprintf("no BGP peer has an %s address, which %s needs", spec.FamilyOf(a), a), false
	}
	return strings.Join(reasons, "; "), begins
}

func changed(kind spec.Kind, name, from, to, reason string) spec.Event {
	return spec.Event{Type: spec.EventStateChanged, Kind: kind, Name: name, Reason: reason, State: &spec.StateChange{From: from, To: to}}
}
