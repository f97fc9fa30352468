package vrrp

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// trackResults returns the results of everything that an instance tracks, always in the same order.
func (e *Engine) trackResults(inst *instance) []TrackResult {
	var all []TrackResult
	for _, name := range sorted(inst.spec.TrackScripts) {
		all = append(all, e.scriptResult(inst, name))
	}
	for _, name := range sorted(inst.spec.TrackInterfaces) {
		all = append(all, e.interfaceResult(inst, name))
	}
	for _, name := range sorted(inst.spec.TrackVirtualServers) {
		all = append(all, e.serviceResult(inst, name))
	}

	// A fence acts like a failing tracker without a weight.
	if len(inst.spec.TrackScripts) > 0 {
		if reason := e.Fence(inst.spec); reason != "" {
			all = append(all, TrackResult{Known: true, Reason: reason})
		}
	}
	return all
}

func (e *Engine) scriptResult(inst *instance, name string) TrackResult {
	passing, known := e.script(name)

	track := inst.spec.TrackScripts[name]
	if track.ReplacesFault && e.servesNothing(inst.spec) {
		track.Weight, track.ReplacesFault = 0, false
	}

	return newTrackResult(track, passing, known, trackReasons{
		passes:  fmt.Sprintf("check script %q passes", name),
		fails:   fmt.Sprintf("check script %q fails", name),
		unknown: fmt.Sprintf("check script %q has not run yet", name),
	})
}

// servesNothing reports whether every script with a derived weight finds its service stopped. That weight allows for a wrong check,
// or for another port that still works.
func (e *Engine) servesNothing(v spec.VRRPInstance) bool {
	for name, t := range v.TrackScripts {
		if t.ReplacesFault && !e.HasStopped(name) {
			return false
		}
	}
	return true
}

func (e *Engine) interfaceResult(inst *instance, name string) TrackResult {
	track := inst.spec.TrackInterfaces[name]
	t := TrackResult{Weight: track.Weight, Inverse: track.Inverse, Known: true}
	if _, err := e.Interfaces.Carrier(name); err != nil {
		t.Reason = err.Error()
		return t
	}

	t.Passing = true
	t.Reason = fmt.Sprintf("interface %s is up", name)
	return t
}

func (e *Engine) serviceResult(inst *instance, name string) TrackResult {
	track := inst.spec.TrackVirtualServers[name]
	up, known := e.service(inst, name)
	if failsOpen := up && e.LastResort(name); failsOpen {
		return lastResortResult(track, name)
	}

	return newTrackResult(track, up, known, trackReasons{
		passes:  fmt.Sprintf("virtual server %q is up", name),
		fails:   fmt.Sprintf("virtual server %q is down", name),
		unknown: fmt.Sprintf("virtual server %q has not been checked yet", name),
	})
}

// awaitsRestart reports whether a tracked script fails while a hook may still be restarting its service.
func (e *Engine) awaitsRestart(v spec.VRRPInstance) bool {
	return slices.ContainsFunc(sorted(v.TrackScripts), e.FailsInRestart)
}

// hasLocalWeight reports whether a script or an interface adjusts the priority. Virtual servers do not count: they fail on
// all directors within one check interval, and the protocol's wait keeps the VIPs from moving back and forth.
func hasLocalWeight(v spec.VRRPInstance) bool {
	for _, tracks := range []map[string]spec.Track{v.TrackScripts, v.TrackInterfaces} {
		for _, t := range tracks {
			if t.Weight != 0 {
				return true
			}
		}
	}
	return false
}

// dropsForFault reports whether a failed script drops the priority to 1 in place of a fault.
func dropsForFault(v spec.VRRPInstance) bool {
	for _, t := range v.TrackScripts {
		if t.ReplacesFault {
			return true
		}
	}
	return false
}

func sorted(tracks map[string]spec.Track) []string { return slices.Sorted(maps.Keys(tracks)) }

// trackReasons are the user-facing messages.
type trackReasons struct{ passes, fails, unknown string }

func newTrackResult(track spec.Track, passing, known bool, reasons trackReasons) TrackResult {
	t := TrackResult{Weight: track.Weight, Inverse: track.Inverse, ReplacesFault: track.ReplacesFault, Known: known, Passing: passing, Reason: reasons.fails}
	switch {
	case !known:
		t.Reason = reasons.unknown
	case passing:
		t.Reason = reasons.passes
	}
	return t
}

// lastResortResult is the result of a virtual server that is up only because it fails open. It counts as failing, so that
// a director with passing servers takes over. All directors may be failing open, so the lowest priority replaces a fault.
func lastResortResult(track spec.Track, name string) TrackResult {
	t := TrackResult{
		Weight:  track.Weight,
		Inverse: track.Inverse,
		Known:   true,
		Reason:  fmt.Sprintf("virtual server %q is failing open", name),
	}
	if t.isFault() {
		t.Weight = math.MinInt16 // outweighs all other trackers
	}
	return t
}

// script returns the result of a tracked check script.
func (e *Engine) script(name string) (passing, known bool) {
	passing, known = e.Scripts.Script(name)
	return e.lastTrackResult(trackedObject{trackedScript, name}, passing, known)
}

// service returns the health of a tracked virtual server. While it is unknown, the last known one counts: a virtual server
// that is replaced, or deleted before the reference to it, must not cause a failover.
func (e *Engine) service(inst *instance, name string) (up, known bool) {
	up, known = e.Services.Service(name)
	if known {
		if inst.serviceResults == nil {
			inst.serviceResults = map[string]bool{}
		}
		inst.serviceResults[name] = up
	} else {
		up, known = inst.serviceResults[name]
	}

	return e.lastTrackResult(trackedObject{trackedVirtualServer, name}, up, known)
}

// TrackResult is the state of something that an instance tracks, with its effect on the priority.
type TrackResult struct {
	// Weight changes the priority. A positive weight is added while the object passes, a negative one while it fails.
	// With 0 the instance is in fault while the object fails.
	Weight int
	// Inverse reverses the sign of the weight. With a weight of 0 the instance is in fault while the object passes.
	Inverse bool
	// ReplacesFault means that the weight is derived, and stands for a fault.
	ReplacesFault bool
	// Known is set if there is a result. Without one a weight has no effect, and a weight of 0 means fault.
	Known   bool
	Passing bool
	// Reason describes the state to the user.
	Reason string
}

// isFault reports whether the result puts the instance in the fault state.
func (t TrackResult) isFault() bool {
	required := t.Weight == 0
	satisfied := t.Known && t.Passing != t.Inverse
	return required && !satisfied
}

func (t TrackResult) priorityChange() int {
	if !t.Known {
		return 0
	}
	return spec.Track{Weight: t.Weight, Inverse: t.Inverse}.PriorityChange(t.Passing)
}

// EffectivePriority returns the configured priority with the weights applied, within 1 and 254 unless it is that of an owner.
func EffectivePriority(base int, results []TrackResult) uint8 {
	change := 0
	for _, t := range results {
		change += t.priorityChange()
	}
	return uint8(serving.EffectivePriority(base, change))
}

// trackedObject identifies a tracked script or virtual server.
type trackedObject struct{ kind, name string }

// Results of these kinds are unknown for a while after a start.
const (
	trackedScript        = "check script"
	trackedVirtualServer = "virtual server"
)

// trackResultLifetime is how long a result counts after its last update.
const trackResultLifetime = time.Minute

// lastTrackResult returns the result, or the last known one while it is unknown, even if an earlier process got it.
// Otherwise an agent that was killed and restarted in time would lose the active role before its first checks.
func (e *Engine) lastTrackResult(of trackedObject, passing, known bool) (bool, bool) {
	kept, ok := e.savedTrackResults[of]
	if !ok {
		kept = e.Timestamps.slot(of.kind + " " + of.name)
		e.savedTrackResults[of] = kept
	}

	now := e.scheduler.Now()
	if known {
		kept.Store(encodeTrackResult(now, passing))
		return passing, known
	}
	return decodeTrackResult(kept.Load(), now)
}

// forgetTrackResults discards the results of objects that no instance tracks anymore.
func (e *Engine) forgetTrackResults() {
	wanted := map[trackedObject]bool{}
	for _, inst := range e.instances {
		for name := range inst.spec.TrackScripts {
			wanted[trackedObject{trackedScript, name}] = true
		}
		for name := range inst.spec.TrackVirtualServers {
			wanted[trackedObject{trackedVirtualServer, name}] = true
		}
	}

	for of, kept := range e.savedTrackResults {
		if !wanted[of] {
			kept.Store(0)
			delete(e.savedTrackResults, of)
		}
	}
}

// encodeTrackResult stores a result and its time in one word. It is negative if the object fails.
func encodeTrackResult(at time.Duration, passing bool) int64 {
	if passing {
		return int64(at)
	}
	return -int64(at)
}

// decodeTrackResult reverses encodeTrackResult. A result that is too old, or from an earlier boot, is unknown.
func decodeTrackResult(word int64, now time.Duration) (passing, known bool) {
	at := time.Duration(max(word, -word))
	fromThisBoot := at != 0 && at <= now
	if !fromThisBoot || now-at > trackResultLifetime {
		return false, false
	}
	return word > 0, true
}
