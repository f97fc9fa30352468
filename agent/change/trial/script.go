package trial

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// admitScript tries a changed check script for everything that uses it. A dry run tries it for its trackers, so that
// the client learns on which directors it passes before it changes any.
func (v *Verifier) admitScript(ctx context.Context, w Write) (Admission, error) {
	if !w.Verify || w.Deletes {
		return Admission{}, nil
	}

	// A dry run must not start a program for a caller that could not store it.
	if w.DryRun && !w.MayRunScripts {
		return Admission{}, nil
	}

	before, after, err := v.preview(w)
	if err != nil || spec.Equal(before.CheckScripts[w.Key], after.CheckScripts[w.Key]) {
		return Admission{}, err
	}
	before, after = staging.Effective(before), staging.Effective(after)

	if !w.TrackersMayFail {
		if err := v.tryTracked(ctx, w.Key, before, after); err != nil {
			return Admission{}, err
		}
	}
	if w.DryRun {
		return Admission{}, nil
	}

	for _, name := range servicesCheckedBy(before, w.Key) {
		if err := v.try(ctx, change{name, before, after}, v.levelOf(before, name)); err != nil {
			return Admission{}, err
		}
	}
	return Admission{}, nil
}

// tryTracked rejects a script whose new result would count against an object that tracks it.
func (v *Verifier) tryTracked(ctx context.Context, name string, before, after spec.Desired) error {
	passing, known := v.Checks.Script(name)
	tracker := trackerNeeding(before, name, passing)
	if !known || tracker == "" {
		return nil
	}

	failure := v.Checks.TryScript(ctx, after, name)
	wouldPass := failure == nil
	if wouldPass == passing || ctx.Err() != nil {
		return ctx.Err()
	}

	// The change is not at fault if the stored script has just changed its result, too. An inconclusive round does not show
	// that: the stored script then keeps its result, and a changed one has none to keep.
	if _, exists := before.CheckScripts[name]; exists {
		storedFailure := v.Checks.TryScript(ctx, before, name)
		storedPasses := storedFailure == nil
		if storedPasses != passing && !errors.Is(storedFailure, spec.ErrInconclusive) {
			return ctx.Err()
		}
	}

	regression := &spec.Regression{TripsTracker: true}
	if wouldPass {
		regression.Reason = fmt.Sprintf("check script %q would start to pass, and %s tracks it with inverse = true", name, tracker)
	} else {
		regression.Reason = fmt.Sprintf("check script %q, which %s tracks, would start to fail: %v", name, tracker, failure)
	}
	return regression
}

// awaitCorrectedScripts waits for the scripts that a write starts to track and whose state would trip the tracker. The
// same apply may just have corrected one, so if a new run contradicts its state, that state is about to change.
func (v *Verifier) awaitCorrectedScripts(ctx context.Context, w Write, before, after spec.Desired) {
	was, is := trackedScripts(before.Only(w.Kind, w.Key)), trackedScripts(after.Only(w.Kind, w.Key))
	for _, name := range newTrackers(was, is) {
		script, exists := after.CheckScripts[name]
		passing, known := v.Checks.Script(name)
		if !exists || !known || !faults(is[name], script, passing) {
			continue
		}

		passesNow := v.Checks.TryScript(ctx, after, name) == nil
		if passesNow != passing {
			v.awaitScriptState(ctx, name, script, passesNow)
		}
	}
}

// awaitScriptState waits until a script has the wanted state, but no longer than its rise or fall can take.
func (v *Verifier) awaitScriptState(ctx context.Context, name string, script spec.CheckScript, wantPassing bool) {
	rounds := max(script.Rise, script.Fall) + 1
	ctx, cancel := context.WithTimeout(ctx, time.Duration(rounds)*script.Interval.Std())
	defer cancel()

	await(ctx, name, func(name string) (passing, reached bool) {
		passing, _ = v.Checks.Script(name)
		return passing, passing == wantPassing
	})
}

// trackedScripts returns the trackers of the only VRRP instance or anycast address in a state.
func trackedScripts(d spec.Desired) map[string]spec.Track {
	all := map[string]spec.Track{}
	for _, instance := range d.VRRPInstances {
		maps.Copy(all, instance.TrackScripts)
	}
	for _, address := range d.AnycastAddresses {
		for _, name := range address.TrackScripts {
			all[name] = spec.Track{}
		}
	}
	return all
}

// trackerNeeding names an object that is better off with this result of a script, or returns "".
func trackerNeeding(d spec.Desired, script string, passing bool) string {
	for _, name := range slices.Sorted(maps.Keys(d.VRRPInstances)) {
		if track, tracks := d.VRRPInstances[name].TrackScripts[script]; tracks && track.Inverse != passing {
			return fmt.Sprintf("%s %q", spec.KindVRRPInstance, name)
		}
	}

	for _, name := range slices.Sorted(maps.Keys(d.AnycastAddresses)) {
		if passing && slices.Contains(d.AnycastAddresses[name].TrackScripts, script) {
			return fmt.Sprintf("%s %q", spec.KindAnycastAddress, name)
		}
	}
	return ""
}

// servicesCheckedBy returns the virtual servers with a real server whose health check runs a script, sorted.
func servicesCheckedBy(d spec.Desired, script string) (names []string) {
	for name, service := range d.VirtualServers {
		for _, server := range d.RealServers[name] {
			check := service.Resolve(server).HealthCheck
			if check != nil && check.Script != nil && check.Script.Name == script {
				names = append(names, name)
				break
			}
		}
	}

	slices.Sort(names)
	return names
}
