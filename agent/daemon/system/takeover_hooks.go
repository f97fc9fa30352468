package system

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// takeoverGrace is how long after a takeover a hook may keep the tracked service down, unless the VIPs have begun to
// bounce. It also bounds the extra outage if the service does not come back.
const takeoverGrace = 5 * time.Second

// partnerReadTimeout keeps a dead director from delaying the response of another one beyond takeoverGrace.
const partnerReadTimeout = 2 * time.Second

// TakeoverHooks implements hook.Notifier. Many hooks restart the proxy so that it binds the new VIP. If that counted as a
// failure, the VIP would move to the other director, whose hook would do the same.
type TakeoverHooks struct {
	*System
	// Others returns the snapshots of the other directors. Only Notify needs it.
	Others func(context.Context) serving.Cluster
}

// Notify runs a hook, and first warns the checker if it may restart a tracked service.
func (h TakeoverHooks) Notify(ctx context.Context, id spec.HookID, v spec.Hook, n spec.Notification) (hook.Result, error) {
	if len(v.Command) > 0 && isTakeover(n.Event) {
		// A stored event has no monotonic time, and the wall clock may have been set back since.
		remaining := takeoverGrace - time.Since(n.Event.Time).Abs()
		d := h.Running()
		scripts := restartableScripts(d, id.Object)

		hookEnded := h.Checker.BeginRestart(check.Restart{
			Hook:          id,
			Scripts:       scripts,
			MayCheckRole:  possibleRoleChecks(d),
			Deadline:      time.Now().Add(remaining),
			LateElsewhere: func() (bool, bool) { return h.isLateOnPredecessor(context.WithoutCancel(ctx), id.Object, scripts) },
		})
		defer hookEnded()
	}
	return h.Host.Notifier.Notify(ctx, id, v, n)
}

// isLateOnPredecessor implements check.Restart.LateElsewhere. A third director that was late once shows nothing about this move.
func (h TakeoverHooks) isLateOnPredecessor(ctx context.Context, instance string, scripts []string) (late, known bool) {
	ctx, cancel := context.WithTimeout(ctx, partnerReadTimeout)
	defer cancel()

	previous := predecessor(h.Others(ctx), instance)
	if previous == nil {
		return false, false
	}
	return slices.ContainsFunc(scripts, func(name string) bool { return previous.CheckScripts[name].Status.Late }), true
}

// predecessor returns the director that still is active, or else the one whose instance has changed its state last, or nil.
func predecessor(others serving.Cluster, instance string) (last *spec.Snapshot) {
	for _, other := range others {
		if other == nil {
			continue
		}

		switch v, isMember := other.VRRPInstances[instance]; {
		case !isMember:
		case v.Status.State == spec.InstanceActive:
			return other
		case last == nil || v.Status.Since.After(last.VRRPInstances[instance].Status.Since):
			last = other
		}
	}
	return last
}

// Busy reports whether the hooks of an instance are running, or a restart that is known to outlast them may be.
func (h TakeoverHooks) Busy(instance spec.Subject) bool {
	return h.Hooks.Busy(instance) || slices.ContainsFunc(restartableScripts(h.Running(), instance.Name), h.Checker.InLongGrace)
}

// isTakeover is false for the repetitions of a hook, which go from active to active.
func isTakeover(e spec.Event) bool {
	const active = string(spec.InstanceActive)
	return e.Kind == spec.KindVRRPInstance && e.State != nil && e.State.To == active && e.State.From != active
}

// restartableScripts returns the check scripts of an instance's sync group whose failure a restart can explain.
func restartableScripts(d spec.Desired, instance string) (names []string) {
	for _, member := range d.GroupOf(instance) {
		for name, track := range d.VRRPInstances[member].TrackScripts {
			script := d.CheckScripts[name]

			// Protecting writes outranks serving, and any other script of a database's VIP may guard its role too.
			if mayCheckDatabaseRole(script, d.ServicePortsOf(member)) {
				return nil
			}

			if !selectsRole(track) && script.File == "" {
				names = append(names, name)
			}
		}
	}
	return names
}

// selectsRole reports whether a tracker specifies where the VIP belongs, and not whether a service runs.
func selectsRole(track spec.Track) bool {
	provesNothing := track.ProvesService != nil && !*track.ProvesService
	return track.Inverse || provesNothing
}

// possibleRoleChecks returns the scripts whose failure may mean that this director must not get clients. All instances count,
// because those that share a script share its grace.
func possibleRoleChecks(d spec.Desired) (names []string) {
	for instance, v := range d.VRRPInstances {
		for name, track := range v.TrackScripts {
			script := d.CheckScripts[name]

			// Nothing shows what a program tests, and role checks are usually tracked without a weight.
			isUnweightedProgram := isProgram(script) && track.Weight == 0
			if isUnweightedProgram || selectsRole(track) || mayCheckDatabaseRole(script, d.ServicePortsOf(instance)) {
				names = append(names, name)
			}
		}
	}
	return names
}
