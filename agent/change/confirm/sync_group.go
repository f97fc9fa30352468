package confirm

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// groupLag is how long the fault of one member may take to reach the rest of its sync group.
	groupLag = 100 * time.Millisecond
	// takeoverMargin is added to the time in which a successor sends an advert, for busy hosts.
	takeoverMargin = time.Second
)

// activeInJoinedGroup returns the active instances among one that joins a sync group and the members of that group.
func activeInJoinedGroup(director Director, before spec.Desired, changes []spec.Change) map[string]spec.VRRPInstance {
	active := map[string]spec.VRRPInstance{}
	for _, c := range changes {
		is, isInstance := c.Value.(spec.VRRPInstance)
		joinsGroup := isInstance && is.SyncGroup != "" && is.SyncGroup != before.VRRPInstances[c.Key].SyncGroup
		if !joinsGroup {
			continue
		}

		members := map[string]spec.VRRPInstance{}
		for _, name := range before.SyncGroupMembers(is.SyncGroup) {
			members[name] = before.VRRPInstances[name]
		}
		if len(members) == 0 {
			continue // a group of one has no effect
		}

		// An instance whose path changes too may restart, and the rest of the confirmation covers it.
		if was, existed := before.VRRPInstances[c.Key]; existed && spec.Equal(instancePath(was), instancePath(is)) {
			members[c.Key] = is
		}

		for name, v := range members {
			if director.Instance(name).State == spec.InstanceActive {
				active[name] = v
			}
		}
	}
	return active
}

// stoppedGroup returns the evidence that a new member has left the VIPs of its sync group on no router, or "". A trial cannot
// foresee that the kernel rejects the member's addresses, or that it follows a router which is not in the group.
func (w *Write) stoppedGroup(ctx context.Context) string {
	if len(w.activeMembers) == 0 {
		return ""
	}

	d := w.writes.director
	d.AwaitElection(ctx, w.object.Name)
	d.Settle()
	goroutine.Sleep(ctx, groupLag)

	for _, name := range slices.Sorted(maps.Keys(w.activeMembers)) {
		is, lost := w.awaitHolder(ctx, name)
		if !lost {
			continue
		}

		reason := is.Reason
		if rival := d.Instance(w.object.Name).ActiveRouter; is.State != spec.InstanceFault && rival != "" {
			reason = fmt.Sprintf("%s is active for %q, but not for the rest of the group. Stop that router first", rival, w.object.Name)
		}
		return fmt.Sprintf("VRRP instance %q lost its VIPs when %q joined the sync group: %s", name, w.object.Name,
			cmp.Or(reason, "no router took them over"))
	}
	return ""
}

// awaitHolder waits until an instance that was active has an active router again, and reports whether it got none.
func (w *Write) awaitHolder(ctx context.Context, name string) (is spec.VRRPInstanceState, lost bool) {
	d := w.writes.director
	was := w.activeMembers[name]

	ctx, cancel := context.WithTimeout(ctx, 2*was.AdvertisementInterval.Std()+takeoverMargin)
	defer cancel()
	d.AwaitElection(ctx, name)

	is = d.Instance(name)
	switch {
	case !spec.Equal(d.Desired().VRRPInstances[name], was):
		// Another write has changed the instance, and may have restarted it.
		return is, false
	case is.State == spec.InstanceFault:
		return is, hasOwnFault(is)
	}
	return is, is.State != spec.InstanceActive && is.ActiveRouter == ""
}
