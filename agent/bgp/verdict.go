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
	// waits means that the reason is temporary, and no problem yet.
	waits    bool
	demotion demotion
}

// conditions are the facts of one pass that apply to all addresses.
type conditions struct {
	// failure is why the host does not accept packets for the addresses, or nil.
	failure error
	// unprepared is why connections that move here would not survive yet, or "".
	unprepared string
	scripts    map[string]spec.CheckScriptStatus
}

// judge returns a verdict for each address, and the delay until the next evaluation. The caller holds passing.
func (a *Announcer) judge(desired spec.Desired, failure error) (verdicts map[string]verdict, again time.Duration) {
	c := conditions{failure: failure}
	if len(desired.AnycastAddresses) > 0 {
		c.unprepared, again = a.Prepared()
	}
	c.scripts = a.Scripts.Scripts()

	a.forgetExpiredRecoveries()
	verdicts = map[string]verdict{}
	waits := c.unprepared != ""
	for name := range desired.AnycastAddresses {
		verdicts[name] = a.judgeAddress(desired, name, c)
		waits = waits || verdicts[name].waits
	}

	// Readiness and lost sessions affect only addresses that would otherwise be advertised.
	joining := a.admit(desired, verdicts)
	again = sooner(again, a.demoteReconnecting(desired, verdicts))

	again = sooner(again, a.settle(desired.BGPPeers, waits || joining))
	return verdicts, sooner(again, a.untilNextExpiry())
}

// judgeAddress returns the verdict on one address. The first rule that matches decides.
func (a *Announcer) judgeAddress(desired spec.Desired, name string, c conditions) verdict {
	v := desired.AnycastAddresses[name]
	unfit, awaitsChecks := a.unfit(desired, name, c.scripts)
	fit := unfit == ""
	prepared := c.unprepared == ""
	canServe := fit && prepared && c.failure == nil

	was := a.verdicts[knownAs(a.verdicts, desired, spec.KindAnycastAddress, name)].state
	if !was.Serves() {
		was = spec.AnycastWithdrawn
	}
	recovers := was == spec.AnycastLastResort && fit
	mayGainTraffic := was == spec.AnycastWithdrawn || recovers

	switch {
	case a.leaving:
		return verdict{state: spec.AnycastWithdrawn, reason: "the agent is stopping"}

	// A failover must not leave the address without any director.
	case a.away[name] && a.standsIn[name] && canServe:
		return verdict{state: spec.AnycastLastResort, reason: "it was left to other directors, but none is known to advertise it"}
	case a.away[name]:
		return verdict{state: spec.AnycastWithdrawn, reason: "it is left to other directors until lvs-agent failover --undo " + name}

	// A host that does not accept the packets is of no use even as a last resort.
	case c.failure != nil:
		return verdict{state: spec.AnycastWithdrawn, reason: c.failure.Error()}

	// Waiting delays a first announcement. It never withdraws a route, because all directors would do so together.
	case !prepared && mayGainTraffic:
		return verdict{state: was, reason: c.unprepared, waits: true}
	case awaitsChecks:
		return verdict{state: was, reason: unfit, waits: true}

	case fit:
		return a.advertise(desired, v)

	// Without any virtual server, a last resort would have nothing to serve.
	case v.FailureAction() == spec.Prepend && hasServices(desired, v):
		return verdict{state: spec.AnycastLastResort, reason: unfit}
	default:
		return verdict{state: spec.AnycastWithdrawn, reason: unfit}
	}
}

// settle allows the sessions to start once no address waits or StartupHold has passed, and routers have noticed that the
// previous process is gone. It returns the remaining wait, or 0.
func (a *Announcer) settle(peers map[string]spec.BGPPeer, addressWaits bool) (left time.Duration) {
	if a.settled {
		return 0
	}

	if left := time.Until(a.deadline); addressWaits && left > 0 {
		return left
	}
	if left := a.bfdDetectionDelay(peers); left > 0 {
		return left
	}

	a.settled = true
	return 0
}

// untilNextExpiry returns the time until a retention or the wait for a recovery ends, or 0 if there is none.
func (a *Announcer) untilNextExpiry() (again time.Duration) {
	for _, until := range slices.AppendSeq(a.retained.deadlines(), maps.Values(a.returning)) {
		if !until.IsZero() {
			// A deadline that has expired during this pass still needs another one.
			again = sooner(again, max(time.Until(until), time.Millisecond))
		}
	}
	return again
}

// sooner returns the shorter of two delays, where 0 means never.
func sooner(a, b time.Duration) time.Duration {
	switch {
	case a == 0:
		return b
	case b == 0:
		return a
	}
	return min(a, b)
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
	reason, waiting = failingScript(v.TrackScripts, scripts)
	if reason != "" && !waiting {
		return reason, false
	}

	services, enough := requiredServices(desired, v)
	if len(services) == 0 {
		return "no virtual server is at " + v.Addresses[0].String(), false
	}

	// After the deadline for first results, a service without one counts as down.
	var up, unknown int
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
		// A script may still be waiting for its first result.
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
			reason = fmt.Sprintf("check script %s has not finished yet", name)
			waiting = true
		default:
			return fmt.Sprintf("check script %s fails: %s", name, script.Reason), false
		}
	}
	return reason, waiting
}

// isRecovering reports whether an address is recovering: all of its services were down, as on an isolated director, and are
// coming up one by one. It waits for the remaining ones no longer than for first check results.
func (a *Announcer) isRecovering(name string, up, down int) bool {
	until, wasAllDown := a.returning[name]
	partlyBack := wasAllDown && down > 0

	switch {
	case up == 0 && down > 0:
		// The wait has no deadline until the first service is back.
		a.returning[name] = time.Time{}
	case partlyBack && until.IsZero():
		a.returning[name] = time.Now().Add(a.StartupHold)
		return a.StartupHold > 0
	case partlyBack && time.Now().Before(until):
		return true
	default:
		delete(a.returning, name)
	}
	return false
}

// forgetExpiredRecoveries discards the waits that are over. isRecovering never sees an address that is deleted or has a
// failing script, and its expired deadline would schedule one pass after another.
func (a *Announcer) forgetExpiredRecoveries() {
	maps.DeleteFunc(a.returning, func(_ string, until time.Time) bool {
		return !until.IsZero() && expired(until)
	})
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

	a.mu.Lock()
	a.warnings = warnings
	events := a.observePeers(desired, sessions, now)
	events = append(events, a.observeAddresses(desired, verdicts, now)...)
	a.mu.Unlock()

	a.Publish(events...)
}

// observePeers records the state and warnings of each peer, and returns the changes. The caller holds passing and mu.
func (a *Announcer) observePeers(desired spec.Desired, sessions map[string]Session, now time.Time) (events []spec.Event) {
	peers := make(map[string]spec.BGPPeerState, len(desired.BGPPeers))
	for _, name := range slices.Sorted(maps.Keys(desired.BGPPeers)) {
		is := a.peerState(sessions[name])
		is.Since = now
		if is.BFDDown {
			a.warnings = append(a.warnings, spec.Warning{
				Code:    spec.WarningBFDDown,
				Object:  spec.Subject{Name: name},
				Message: "BGP peer " + name + ": " + is.Reason,
			})
		}

		// The state "connecting" appears in the status, but never in an event.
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

	a.peers = peers
	return events
}

func (a *Announcer) peerState(s Session) spec.BGPPeerState {
	switch {
	case s.Established:
		// Only BFD can be wrong with an established session.
		return spec.BGPPeerState{State: spec.PeerEstablished, Reason: s.Reason, BFDDown: s.Reason != ""}
	case !a.settled:
		return spec.BGPPeerState{State: spec.PeerConnecting, Reason: "nothing is advertised until the director can serve"}
	case s.Begins:
		return spec.BGPPeerState{State: spec.PeerConnecting, Reason: "the session is starting"}
	}
	return spec.BGPPeerState{State: spec.PeerDown, Reason: s.Reason}
}

// observeAddresses records the state of each address, and returns the changes. It depends on the result of observePeers. The
// caller holds passing and mu.
func (a *Announcer) observeAddresses(desired spec.Desired, verdicts map[string]verdict, now time.Time) (events []spec.Event) {
	addresses := make(map[string]spec.AnycastAddressState, len(verdicts))
	for name, v := range verdicts {
		is := spec.AnycastAddressState{
			State:     v.state,
			Reason:    v.reason,
			Since:     now,
			Failover:  a.away[name],
			Addresses: desired.AnycastAddresses[name].Addresses,
		}

		// If a session has come up during this pass, the verdict is out of date, and another pass has to follow.
		reason, begins := unadvertisedReason(desired, name, a.peers)
		if reason == "" && v.demotion == disconnected {
			reason = v.reason
			a.wakeRun()
		}

		// The status reports what routers have, whatever the verdict. A session that is still starting is no failure.
		if reason != "" && v.state.Serves() {
			is.Reason = reason
			is.State = spec.AnycastNoPeer
			if begins {
				is.State = spec.AnycastWithdrawn
			}
		}

		was, known := a.addresses[knownAs(a.addresses, desired, spec.KindAnycastAddress, name)]
		if known && was.State == is.State {
			is.Since = was.Since
		} else {
			events = append(events, changed(spec.KindAnycastAddress, name, string(was.State), string(is.State), is.Reason))
		}

		is.Waits = v.waits && now.Sub(is.Since) < longestWait
		addresses[name] = is
	}

	a.addresses = addresses
	return events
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
			// A session carries only routes of its own address family.
		case is.State == spec.PeerEstablished:
			return "", false
		default:
			begins = begins || is.State == spec.PeerConnecting
			reasons = append(reasons, fmt.Sprintf("BGP peer %s: %s", peer, is.Reason))
		}
	}

	// Validation rejects an address without a peer of its family, but the peer may change later.
	if reasons == nil {
		return fmt.Sprintf("no BGP peer has an %s address, which %s needs", spec.FamilyOf(a), a), false
	}
	return strings.Join(reasons, "; "), begins
}

func changed(kind spec.Kind, name, from, to, reason string) spec.Event {
	return spec.Event{Type: spec.EventStateChanged, Kind: kind, Name: name, Reason: reason, State: &spec.StateChange{From: from, To: to}}
}
