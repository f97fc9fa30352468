package keepalived

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// checkRoleScripts adds a TODO for each program that may keep a VIP off a database's replica, and that gets the grace for a
// takeover hook. Only its owner knows what a program checks.
func (c *configuration) checkRoleScripts() {
	var groupsWithHook set[string]
	for _, r := range c.routers {
		if r.SyncGroup != "" && r.hasTakeoverHook() {
			groupsWithHook.add(r.SyncGroup)
		}
	}

	for _, r := range c.routers {
		if !r.hasTakeoverHook() && !groupsWithHook[r.SyncGroup] {
			continue
		}

		for _, s := range c.scripts {
			track, tracks := r.TrackScripts[s.name]
			faultsOnFailure := tracks && track.Weight == 0 && !track.Inverse
			if faultsOnFailure && len(s.Command) > 0 {
				r.todo(r.at, "after a takeover, a failure of the script %s is ignored for up to 5s, because a hook may restart the service: "+
					"if the script checks a database's role, exempt it with proves_service = false in track_scripts", s.name)
			}
		}
	}
}

func (r *router) hasTakeoverHook() bool {
	for _, hook := range r.Notify {
		if hook.Covers(string(spec.InstanceActive)) {
			return true
		}
	}
	return false
}
