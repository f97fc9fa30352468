// Package localservice decides whether a director's own programs can serve the VIPs of a VRRP instance or an anycast
// address. It is pure: internal/serving combines the verdicts of all directors.
package localservice

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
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
	// Dropped returns why the firewall drops the clients of an instance, or "". certain is false if no port is known to be in use.
	Dropped func(instance string) (reason string, certain bool)
}

// tracker is the result of something that a VIP tracks.
type tracker struct {
	spec.Track
	// proves means that a director on which the tracker fails cannot serve.
	proves bool
	// passing is valid only if known. standby means that the check fails only because of its database's role.
	passing, known, standby bool
	// inconclusive means that passing is the result of an earlier round.
	inconclusive bool
	// probes means that it connects to a service, and unit is set while systemd does not respond to it.
	probes bool
	unit   spec.UnitEvidence
	// definiteness is valid only for a failing check script.
	definiteness spec.Definiteness
	// what names it, and reason explains a failure.
	what, reason string
}

// Instance returns the LocalService of a VRRP instance. The trackers of its whole sync group count.
func (h Host) Instance(name string, state spec.VRRPInstanceState) spec.Answer {
	v := h.Desired.VRRPInstances[name]
	trackers := h.groupTrackers(name)

	// No tracker excuses a fault that the instance's own interface causes.
	inFault := state.State == spec.InstanceFault
	if inFault && v.TracksPrimaryInterface() && h.Carrier(v.Interface) != nil {
		return spec.Answer{}
	}

	var answers []spec.Answer
	if reason, certain := h.Dropped(name); certain {
		answers = append(answers, no(spec.ReasonNotForwarded, reason))
	} else if reason != "" {
		answers = append(answers, unknown(spec.ReasonNotForwarded, reason))
	}
	if state.State == spec.InstanceActive {
		answers = append(answers, h.hooks(spec.KindVRRPInstance, name, string(state.State)))
	}

	return combine(trackers, inFault, worst(answers))
}

// Trackers returns only the verdict of the trackers that prove the service of an instance. It uses neither Hook nor Dropped.
func (h Host) Trackers(name string) spec.Answer { return judge(h.groupTrackers(name), false) }

// Member returns an instance for the rules' questions about its service. It has only the sync group, its check scripts and the
// verdict of Trackers.
func (h Host) Member(name string) rules.Member {
	s := &spec.Snapshot{
		VRRPInstances: map[string]spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{},
		CheckScripts:  map[string]spec.Object[spec.CheckScript, spec.CheckScriptState]{},
	}
	state := spec.VRRPInstanceState{LocalService: h.Trackers(name)}

	for _, member := range h.group(name) {
		v := h.Desired.VRRPInstances[member]
		s.VRRPInstances[member] = spec.Object[spec.VRRPInstance, spec.VRRPInstanceState]{Spec: v, Status: state}

		for script, track := range v.TrackScripts {
			// An inverse tracker expects its script to fail, so that shows no stopped service.
			if !track.Inverse {
				s.CheckScripts[script] = spec.Object[spec.CheckScript, spec.CheckScriptState]{Spec: h.Desired.CheckScripts[script], Status: h.Script(script)}
			}
		}
	}
	return rules.MemberOn(s, name)
}

// group returns an instance, and then the others in its sync group.
func (h Host) group(name string) []string {
	others := slices.DeleteFunc(h.Desired.GroupOf(name), func(member string) bool { return member == name })
	return slices.Insert(others, 0, name)
}

func (h Host) groupTrackers(name string) (all []tracker) {
	for _, member := range h.group(name) {
		all = append(all, h.trackersOf(h.Desired.VRRPInstances[member])...)
	}
	return all
}

// Anycast returns the LocalService of an anycast address.
func (h Host) Anycast(name string, state spec.AnycastAddressState) spec.Answer {
	var trackers []tracker
	for _, script := range h.Desired.AnycastAddresses[name].TrackScripts {
		trackers = append(trackers, h.script(script, spec.Track{}))
	}

	var hooks spec.Answer
	if state.State.Serves() {
		hooks = h.hooks(spec.KindAnycastAddress, name, string(state.State))
	}
	return combine(trackers, !state.State.Serves(), hooks)
}

// combine returns the worse of the trackers' verdict and another one.
//
// A doubt that only a busy systemd causes has a reason of its own, which raises no alarm. Its verdict stays unknown, because
// a move needs more proof than a report.
func combine(trackers []tracker, excluded bool, other spec.Answer) spec.Answer {
	answer := worst([]spec.Answer{judge(trackers, excluded), other})
	if answer.Reason != spec.ReasonCheckInconclusive || other.Verdict != "" {
		return answer
	}

	responds := slices.ContainsFunc(trackers, tracker.showsResponse)
	unexplained := slices.DeleteFunc(slices.Clone(trackers), func(t tracker) bool {
		probeVouches := t.unit == spec.UnitUnknown && responds
		return t.unit == spec.UnitRunning || probeVouches
	})
	if judge(unexplained, excluded).Verdict == "" {
		answer.Reason = spec.ReasonSystemdBusy
	}
	return answer
}

// showsResponse reports whether the service has responded to the tracker's last probe.
func (t tracker) showsResponse() bool { return t.proves && t.probes && t.passing && !t.inconclusive }

func (h Host) script(name string, track spec.Track) tracker {
	script, state := h.Desired.CheckScripts[name], h.Script(name)
	return tracker{
		Track:        track,
		proves:       track.Proves(script),
		passing:      state.Passing,
		known:        state.Known(),
		standby:      state.Standby,
		inconclusive: state.Inconclusive,
		what:         "check script " + name,
		reason:       state.Reason,
		probes:       script.HasProbes() && script.Ping == nil, // a ping tests the network
		unit:         state.Unit,
		definiteness: track.Definiteness(script, state),
	}
}

func (h Host) trackersOf(v spec.VRRPInstance) (all []tracker) {
	for _, name := range slices.Sorted(maps.Keys(v.TrackScripts)) {
		all = append(all, h.script(name, v.TrackScripts[name]))
	}

	for _, name := range slices.Sorted(maps.Keys(v.TrackInterfaces)) {
		track := v.TrackInterfaces[name]
		t := tracker{Track: track, proves: track.Proves(spec.CheckScript{}), known: true, what: "interface " + name}

		// A tracker that only changes the priority never affects the verdict, so its interface need not be read.
		if !t.proves && t.Weight != 0 {
			continue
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
	for _, t := range trackers {
		if answer := t.judge(excluded); answer.Verdict != "" {
			answers = append(answers, answer)
		}
	}

	// The verdict and its reason stay, so that the explanation moves no VIP.
	answer := worst(answers)
	if i := slices.IndexFunc(trackers, tracker.showsProgramDown); i >= 0 && answer.Reason == spec.ReasonTrackerFails {
		answer.Detail = trackers[i].failure()
	}
	return answer
}

func (t tracker) showsProgramDown() bool {
	return t.known && !t.passing && t.definiteness == spec.ProgramDown
}

// judge returns what a tracker shows about the local service, or the zero value if it shows no problem.
func (t tracker) judge(excluded bool) spec.Answer {
	satisfied := t.passing != t.Inverse
	switch {
	case t.proves && !t.known:
		return unknown(spec.ReasonChecksPending, t.what+" has no result yet")
	case t.proves && satisfied && t.inconclusive:
		return unknown(spec.ReasonCheckInconclusive, t.what+": "+t.reason)
	case !t.known, satisfied:
		return spec.Answer{}
	}

	// The tracker counts against this director.
	isStandby := t.standby && !t.Inverse
	matters := t.proves || excluded
	causesFault := excluded && t.Weight == 0
	switch {
	case isStandby && matters:
		return no(spec.ReasonStandby, t.what+": "+t.reason)
	case t.proves:
		return no(spec.ReasonTrackerFails, t.failure())
	case !causesFault:
		return spec.Answer{}
	case t.ProvesService != nil:
		// With proves_service = false, the operator has declared that the tracker only selects a role.
		return no(spec.ReasonStandby, t.failure())
	}

	// Nothing shows whether the tracker tests the service or expresses a preference.
	return unknown(spec.ReasonTrackerUnproven, t.failure())
}

func (t tracker) failure() string {
	if t.Inverse {
		return t.what + " passes, with inverse = true"
	}
	return fmt.Sprintf("%s fails: %s", t.what, t.reason)
}

// hooks judges the hooks that have to succeed in a state.
func (h Host) hooks(kind spec.Kind, object, state string) spec.Answer {
	var answers []spec.Answer
	hooks := h.Desired.Hooks(kind, object)
	for _, name := range slices.Sorted(maps.Keys(hooks)) {
		if v := hooks[name]; !v.Retry || !v.Covers(state) {
			continue
		}

		succeeded, failure := h.Hook(spec.HookID{Kind: kind, Object: object, Name: name})
		switch {
		case failure != "" && succeeded:
			// What the hook did in its earlier run may still be in effect.
			answers = append(answers, unknown(spec.ReasonHookFails, "hook "+name+" fails: "+failure))
		case failure != "":
			answers = append(answers, no(spec.ReasonHookFails, "hook "+name+" fails: "+failure))
		case !succeeded:
			answers = append(answers, unknown(spec.ReasonHookPending, "hook "+name+" has not finished"))
		}
	}

	return worst(answers)
}

func no(reason spec.Reason, detail string) spec.Answer {
	return spec.Answer{Verdict: spec.VerdictNo, Reason: reason, Detail: detail}
}

func unknown(reason spec.Reason, detail string) spec.Answer {
	return spec.Answer{Verdict: spec.VerdictUnknown, Reason: reason, Detail: detail}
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
