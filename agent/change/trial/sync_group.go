package trial

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// admitInstance decides about a write of a VRRP instance. The writes of one sync group run in sequence, each until it is
// applied. Otherwise a working instance and a broken one could form a group together, and neither trial would see the other.
func (v *Verifier) admitInstance(ctx context.Context, w Write) (Admission, error) {
	if !w.Verify || w.Deletes || w.DryRun {
		return v.admitVIPs(ctx, w)
	}

	before, after, err := v.preview(w)
	if err != nil {
		return Admission{}, err
	}
	group := after.VRRPInstances[w.Key].SyncGroup
	if group == "" {
		return v.admitVIPs(ctx, w)
	}

	unlock, err := v.groupLocks.lock(ctx, group)
	if err != nil {
		return Admission{}, err
	}
	admission, err := v.admitVIPs(ctx, w)
	if err != nil {
		unlock()
		return Admission{}, err
	}
	v.builders.note(w, before)

	locked := admission
	locked.Done = func() {
		defer unlock()
		admission.release()
	}
	return locked, nil
}

// tryNewMember rejects an instance that is new or in fault if it would put the sync group that it joins into fault. Any VIP
// that a router holds counts, because a gateway has neither a tracker nor a virtual server that could prove its use.
func (v *Verifier) tryNewMember(ctx context.Context, w Write, before, after spec.Desired) error {
	is := after.VRRPInstances[w.Key]
	members := joinedMembers(before, w.Key, is)
	i := slices.IndexFunc(members, v.hasHolder)
	if i < 0 {
		return nil
	}

	remedy := "Prepare the interface on every director first"
	fault := v.advertFault(is)
	if fault == nil {
		fault = v.addressFault(is)
	}
	if fault == nil && !w.TrackersMayFail {
		remedy = "Apply again once the tracker passes"
		fault = v.trackerFault(ctx, spec.VRRPInstance{}, v.withHarmfulTrackers(w, is, members, before), before)
	}
	if fault == nil || ctx.Err() != nil {
		return ctx.Err()
	}

	fault.Reason = fmt.Sprintf("VRRP instance %q would lose its VIPs, because %q cannot work in their sync group %q: %s. %s, "+
		"or leave %[2]q out of the group until then", members[i], w.Key, is.SyncGroup, fault.Reason, remedy)
	return fault
}

// hasHolder reports whether an instance is active, or is the backup of an active router.
func (v *Verifier) hasHolder(instance string) bool {
	status, _ := v.Instances.InstanceStatus(instance)
	activeElsewhere := status.State == spec.InstanceBackup && status.ActiveRouter != ""

	return status.State == spec.InstanceActive || activeElsewhere
}

// advertFault returns why a new instance would be in fault for lack of an interface to send adverts from.
func (v *Verifier) advertFault(is spec.VRRPInstance) *spec.Regression {
	source := v.Links.Source
	if !is.TracksPrimaryInterface() {
		source = v.Links.SourceWhileDown
	}
	if _, _, err := source(is.Interface, is.Family()); err != nil {
		return &spec.Regression{Reason: err.Error()}
	}
	return nil
}

// withHarmfulTrackers returns a new member with only the trackers whose failure would be a regression for the other members.
func (v *Verifier) withHarmfulTrackers(w Write, is spec.VRRPInstance, members []string, d spec.Desired) spec.VRRPInstance {
	if slices.ContainsFunc(members, func(member string) bool { return v.serves(d, member) }) {
		return is
	}

	// A tracker may fail on a backup director. It may also fail while one apply builds the group, whose service may come later.
	protected := slices.ContainsFunc(members, func(member string) bool {
		return v.isActive(member) && !v.builders.created(w, member)
	})

	// A tracker with a weight only changes the priority, which removes no VIP.
	harmless := func(_ string, t spec.Track) bool { return !protected || t.Weight != 0 }
	for _, trackers := range []*map[string]spec.Track{&is.TrackScripts, &is.TrackInterfaces, &is.TrackVirtualServers} {
		*trackers = maps.Clone(*trackers)
		maps.DeleteFunc(*trackers, harmless)
	}
	return is
}

// groupFault returns why a working instance cannot join these members of a sync group.
func (v *Verifier) groupFault(group string, members []string) *spec.Regression {
	for _, member := range members {
		if v.participates(member) {
			continue
		}

		reason := fmt.Sprintf("%q in sync group %q is in fault", member, group)
		if status, _ := v.Instances.InstanceStatus(member); status.Reason != "" {
			reason += ": " + status.Reason
		}
		return &spec.Regression{Reason: reason + ". Repair that first"}
	}
	return nil
}

// joinedMembers returns the members of the sync group that an instance joins with a new spec, sorted.
func joinedMembers(before spec.Desired, name string, is spec.VRRPInstance) []string {
	if is.SyncGroup == before.VRRPInstances[name].SyncGroup {
		return nil
	}
	return before.SyncGroupMembers(is.SyncGroup)
}

// builders remembers which apply has created each member of a sync group with new VIPs. All entries are of the same apply:
// the first create of another one replaces them. mu guards the map, and the zero value is empty.
type builders struct {
	mu      sync.Mutex
	applies map[string]string // by VRRP instance
}

// note takes an admitted write, and the state before it.
func (b *builders) note(w Write, before spec.Desired) {
	b.mu.Lock()
	defer b.mu.Unlock()

	_, existed := before.VRRPInstances[w.Key]
	if existed || len(w.SharedVIPs) > 0 {
		return
	}

	// Only the latest apply matters, which keeps the map small.
	maps.DeleteFunc(b.applies, func(_, apply string) bool { return apply != w.By.Replan })
	if b.applies == nil {
		b.applies = map[string]string{}
	}
	b.applies[w.Key] = w.By.Replan
}

// created reports whether the apply of a write has created an instance.
func (b *builders) created(w Write, instance string) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return w.By.Replan != "" && b.applies[instance] == w.By.Replan
}
