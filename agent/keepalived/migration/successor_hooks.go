package migration

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// BusyHookError means that the programs for a successor's takeover would have to wait for an earlier hook.
type BusyHookError struct {
	Hook spec.HookID
	// Failure is why its last attempt failed, or "".
	Failure string
}

func (e *BusyHookError) Error() string {
	text := fmt.Sprintf("its hook %s has not finished", e.Hook)
	if e.Failure != "" {
		text += fmt.Sprintf(" (last attempt: %s)", e.Failure)
	}
	return spec.Printable(text)
}

// checkHooks returns a BusyHookError if a takeover of the VIPs would be delayed. keepalived runs its scripts concurrently,
// so a notify_backup that sleeps is harmless there, but the agent runs them in order.
//
// It uses only what agents of every release report.
func checkHooks(successor spec.Desired, hooks map[string]spec.HookStatus, held []netip.Addr) error {
	instances := instancesWithTakeoverProgram(successor, held)
	if len(instances) == 0 {
		return nil
	}

	busy := busyPrograms(successor, hooks)
	noFreeSlot := len(busy) >= spec.MaxHookPrograms
	for _, id := range busy {
		precedesTakeover := id.Kind == spec.KindVRRPInstance && instances[id.Object]
		if precedesTakeover || noFreeSlot {
			return &BusyHookError{Hook: id, Failure: hooks[id.String()].Reason}
		}
	}
	return nil
}

// instancesWithTakeoverProgram returns the instances that run a program when the VIPs arrive.
func instancesWithTakeoverProgram(d spec.Desired, vips []netip.Addr) map[string]bool {
	arrives := func(vip netip.Addr) bool { return slices.Contains(vips, vip) }

	found := map[string]bool{}
	for name, v := range d.VRRPInstances {
		if !slices.ContainsFunc(v.VIPs(), arrives) {
			continue
		}
		for _, hook := range v.Notify {
			if hook.Webhook == nil && hook.Covers(string(spec.InstanceActive)) {
				found[name] = true
			}
		}
	}
	return found
}

// busyPrograms returns the hooks whose programs are running or queued, in order of their names.
func busyPrograms(d spec.Desired, hooks map[string]spec.HookStatus) (busy []spec.HookID) {
	for _, name := range slices.Sorted(maps.Keys(hooks)) {
		id, _ := spec.ParseHookID(name) // a malformed name matches no hook
		hook, exists := d.Hook(id)
		isProgram := exists && hook.Webhook == nil

		// Retries may never end, and a change of state cancels them.
		isRetried := hook.Retry && hooks[name].Reason != ""
		if isProgram && !isRetried && hooks[name].Waiting > 0 {
			busy = append(busy, id)
		}
	}
	return busy
}
