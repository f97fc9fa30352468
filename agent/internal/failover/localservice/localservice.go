// Package localservice decides whether a director's own programs can serve the VIPs of a VRRP instance or an anycast
// address. It is pure: internal/serving combines the verdicts of all directors.
package localservice

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Host holds the inputs of a verdict. All fields are required.
type Host struct {
	Desired spec.Desired
	Script  func(name string) spec.CheckScriptState
	// Carrier returns why an interface is not up.
	Carrier func(iface string) error
	Service func(name string) (up, known bool)
	// Hook returns whether a hook has succeeded in its object's present state, and why its last attempt failed.
	Hook func(spec.HookID) (succeeded bool, failure string)
	// Dropped returns why the firewall drops the service ports of an instance, or "".
	Dropped func(instance string) string
}

// tracker is the result of something that a VIP tracks.
type tracker struct {
	spec.Track
	proves                  bool
	passing, known, standby bool
	// inconclusive means that passing is the result of an earlier round.
	inconclusive bool
	// what names it, and reason explains a failure.
	what, reason string
}

// Instance returns the LocalService of a VRRP instance. The trackers of its whole sync group count.
func (h Host) Instance(name string, state spec.VRRPInstanceState) spec.Answer {
	v := h.Desired.VRRPInstances[name]
	trackers := h.trackersOf(v)
	if v.SyncGroup != "" {
		for _, other := range slices.Sorted(maps.Keys(h.Desired.VRRPInstances)) {
			if o := h.Desired.VRRPInstances[other]; other != name && o.SyncGroup == v.SyncGroup {
				trackers = append(trackers, h.trackersOf(o)...)
			}
		}
	}
	inFault := state.State == spec.InstanceFault
	if inFault && v.TracksPrimaryInterface() && h.Carrier(v.Interface) != nil {
		return spec.Answer{} // no tracker excuses this fault
	}
	answers := []spec.Answer{judge(trackers, inFault)}
	if reason := h.Dropped(name); reason != "" {
		answers = append(answers, spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonNotForwarded, Detail: reason})
	}
	if state.State == spec.InstanceActive {
		answers = append(answers, h.hooks(spec.KindVRRPInstance, name, string(state.State)))
	}
	return worst(answers)
}

// Anycast returns the LocalService of an anycast address.
func (h Host) Anycast(name string, state spec.AnycastAddressState) spec.Answer {
	var trackers []tracker
	for _, script := range h.Desired.AnycastAddresses[name].TrackScripts {
		trackers = append(trackers, h.script(script, spec.Track{}))
	}
	answers := []spec.Answer{judge(trackers, !state.State.Serves())}
	if state.State.Serves() {
		answers = append(answers, h.hooks(spec.KindAnycastAddress, name, string(state.State)))
	}
	return worst(answers)
}

func (h Host) script(name string, track spec.Track) tracker {
	state := h.Script(name)
	return tracker{
		Track: track, proves: track.Proves(h.Desired.CheckScripts[name]),
		passing: state.Passing, known: state.Known(), standby: state.Standby, inconclusive: state.Inconclusive,
		what: "check script " + name, reason: state.Reason,
	}
}

func (h Host) trackersOf(v spec.VRRPInstance) (all []tracker) {
	for _, name := range slices.Sorted(maps.Keys(v.TrackScripts)) {
		all = append(all, h.script(name, v.TrackScripts[name]))
	}
	for _, name := range slices.Sorted(maps.Keys(v.TrackInterfaces)) {
		track := v.TrackInterfaces[name]
		t := tracker{Track: track, proves: track.Proves(spec.CheckScript{}), known: true, what: "interface " + name}
		if !t.proves && t.Weight != 0 {
			continue // saves reading the interface
		}
		if err := h.Carrier(name); err != nil {
			t.reason = err.Error()
		}
		t.passing = t.reason == ""
		all = append(all, t)
	}
	for _, name := range slices.Sorted(maps.Keys(v.TrackVirtualServers)) {
		track := v.TrackVirtualServers[name]
		t := tracker{Track: track, proves: track.Proves(spec.CheckScript{}), what: "virtual server " + name, reason: "it is down"}
		t.passing, t.known = h.Service(name)
		all = append(all, t)
	}
	return all
}

// judge returns the worst verdict of some trackers. excluded means that the director stays out of the election.
func judge(trackers []tracker, excluded bool) spec.Answer {
	var answers []spec.Answer
	add := func(verdict, reason, detail string) {
		answers = append(answers, spec.Answer{Verdict: verdict, Reason: reason, Detail: detail})
	}
	for _, t := range trackers {
		failure := fmt.Sprintf("%s fails: %s", t.what, t.reason)
		if t.Inverse {
			failure = t.what + " passes, with inverse = true"
		}
		switch {
		case !t.known && t.proves:
			add(spec.VerdictUnknown, spec.ReasonChecksPending, t.what+" has no result yet")
		case t.inconclusive && t.proves && t.passing != t.Inverse:
			add(spec.VerdictUnknown, spec.ReasonCheckInconclusive, t.what+": "+t.reason)
		case !t.known, t.passing != t.Inverse:
		case t.standby && !t.Inverse && (t.proves || excluded):
			add(spec.VerdictNo, spec.ReasonStandby, t.what+": "+t.reason)
		case t.proves:
			add(spec.VerdictNo, spec.ReasonTrackerFails, failure)
		case !excluded || t.Weight != 0:
		case t.ProvesService != nil:
			add(spec.VerdictNo, spec.ReasonStandby, failure)
		default:
			add(spec.VerdictUnknown, spec.ReasonTrackerUnproven, failure)
		}
	}
	return worst(answers)
}

// hooks judges the hooks that have to succeed in a state.
func (h Host) hooks(kind spec.Kind, object, state string) spec.Answer {
	var answers []spec.Answer
	hooks := h.Desired.Hooks(kind, object)
	for _, name := range slices.Sorted(maps.Keys(hooks)) {
		if v := hooks[name]; !v.Retry || !v.Covers(state) {
			continue
		}
		switch succeeded, failure := h.Hook(spec.HookID{Kind: kind, Object: object, Name: name}); {
		case failure != "" && succeeded: // what it did before may still be in effect
			answers = append(answers, spec.Answer{Verdict: spec.VerdictUnknown, Reason: spec.ReasonHookFails, Detail: "hook " + name + " fails: " + failure})
		case failure != "":
			answers = append(answers, spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonHookFails, Detail: "hook " + name + " fails: " + failure})
		case !succeeded:
			answers = append(answers, spec.Answer{Verdict: spec.VerdictUnknown, Reason: spec.ReasonHookPending, Detail: "hook " + name + " has not finished"})
		}
	}
	return worst(answers)
}

// worst ranks a failure above standby, and that above an unknown result.
func worst(answers []spec.Answer) spec.Answer {
	rank := func(a spec.Answer) int {
		switch {
		case a.Verdict == "":
			return 0
		case a.Verdict == spec.VerdictUnknown:
			return 1
		case a.Reason == spec.ReasonStandby:
			return 2
		}
		return 3
	}
	return slices.MaxFunc(append(answers, spec.Answer{}), func(a, b spec.Answer) int { return cmp.Compare(rank(a), rank(b)) })
}
