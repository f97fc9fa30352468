package system

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// takeoverGrace is how long after a takeover a hook may keep the tracked service down. It also bounds the extra outage if the
// service does not come back.
const takeoverGrace = 5 * time.Second

// TakeoverHooks implements hook.Notifier. Many hooks restart the proxy so that it binds the new VIP. If that counted as a
// failure, the VIP would move to the other director, whose hook would do the same.
type TakeoverHooks struct{ *System }

// Notify runs a hook, and first warns the checker if it may restart a tracked service.
func (h TakeoverHooks) Notify(ctx context.Context, id spec.HookID, v spec.Hook, n spec.Notification) (hook.Result, error) {
	if len(v.Command) > 0 && isTakeover(n.Event) {
		// A stored event has no monotonic time, and the wall clock may have been set back since.
		remaining := takeoverGrace - time.Since(n.Event.Time).Abs()
		hookEnded := h.Checker.ExpectRestart(restartableScripts(h.Running(), id.Object), time.Now().Add(remaining))
		defer hookEnded()
	}
	return h.Host.Notifier.Notify(ctx, id, v, n)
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
			if mayCheckDatabaseRole(name, script, d.ServicePortsOf(member)) {
				return nil
			}

			// These say where the VIP belongs, not whether a service runs.
			selectsRole := track.Inverse || track.ProvesService != nil && !*track.ProvesService
			if !selectsRole && script.File == "" {
				names = append(names, name)
			}
		}
	}
	return names
}
