package trial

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

// resultPoll is how often a trial looks for the first result of a tracked object.
const resultPoll = 20 * time.Millisecond

func (v *Verifier) isActive(instance string) bool {
	status, _ := v.Instances.InstanceStatus(instance)
	return status.State == spec.InstanceActive
}

// serves reports whether a VRRP instance is active, and has a virtual server that is up or a local service that works.
func (v *Verifier) serves(d spec.Desired, instance string) bool {
	only := d.Only(spec.KindVRRPInstance, instance)
	for name, service := range d.VirtualServers {
		if only.SourceOf(service.Address) == nil {
			continue
		}
		if up, _ := v.Services.Service(name); up {
			return v.isActive(instance)
		}
	}

	for name, track := range d.VRRPInstances[instance].TrackScripts {
		if passing, _ := v.Checks.Script(name); passing && track.Proves(d.CheckScripts[name]) {
			return v.isActive(instance)
		}
	}
	return false
}

// participates reports whether a VRRP instance is running and not in fault.
func (v *Verifier) participates(instance string) bool {
	status, running := v.Instances.InstanceStatus(instance)
	return running && status.State != spec.InstanceFault
}

// tryInstance rejects a change that would put a working VRRP instance into fault, directly or through a sync group.
func (v *Verifier) tryInstance(ctx context.Context, w Write, before, after spec.Desired) error {
	if !v.participates(w.Key) {
		return v.tryNewMember(ctx, w, before, after)
	}
	was, is := before.VRRPInstances[w.Key], after.VRRPInstances[w.Key]

	fault := v.moveFault(was, is)
	if fault == nil {
		fault = v.addressFault(is)
	}
	if fault == nil && !w.TrackersMayFail {
		fault = v.trackerFault(ctx, was, is, before)
		if fault != nil {
			fault.TripsTracker = true
		}
	}
	if fault == nil {
		fault = v.groupFault(is.SyncGroup, joinedMembers(before, w.Key, is))
	}
	if fault == nil || ctx.Err() != nil {
		return ctx.Err()
	}

	fault.Reason = fmt.Sprintf("VRRP instance %q would lose its VIPs: %s", w.Key, fault.Reason)
	return fault
}

// moveFault checks the interfaces that a working instance moves its adverts or its VIPs to. A VIP is useless on an interface
// that is down, even if the instance would tolerate that.
func (v *Verifier) moveFault(was, is spec.VRRPInstance) *spec.Regression {
	startsTracking := !was.TracksPrimaryInterface() && is.TracksPrimaryInterface()
	if was.Interface != is.Interface || was.Family() != is.Family() || startsTracking {
		if _, _, err := v.Links.Source(is.Interface, is.Family()); err != nil {
			return &spec.Regression{Reason: err.Error()}
		}
	}

	for _, vip := range is.VirtualAddresses {
		from, to := was.InterfaceOf(vip), is.InterfaceOf(vip)
		if from == to || !slices.Contains(was.VirtualAddresses, vip) {
			continue
		}

		if _, err := v.Links.Carrier(to); err != nil {
			return &spec.Regression{Reason: err.Error()}
		}

		_, oldPrimary, _ := v.Links.Source(from, is.Family())
		_, newPrimary, _ := v.Links.Source(to, is.Family())
		leavesSubnet := vip.Contains(oldPrimary) && !vip.Contains(newPrimary)
		if leavesSubnet {
			return &spec.Regression{Reason: fmt.Sprintf("the subnet of %s is on %s, not on %s", vip, from, to)}
		}
	}
	return nil
}

// addressFault predicts the engine's verdict on the interfaces that have addresses but no adverts. Each has to exist. It may
// be down if it has only excluded addresses, or if the instance tracks it with a weight.
func (v *Verifier) addressFault(is spec.VRRPInstance) *spec.Regression {
	needsCarrier := map[string]bool{}
	for _, excluded := range is.ExcludedAddresses {
		needsCarrier[cmp.Or(excluded.Interface, is.Interface)] = false
	}
	for _, vip := range is.VirtualAddresses {
		iface := is.InterfaceOf(vip)
		needsCarrier[iface] = is.TrackInterfaces[iface].Weight == 0
	}
	delete(needsCarrier, is.Interface)

	for _, iface := range slices.Sorted(maps.Keys(needsCarrier)) {
		index, err := v.Links.Carrier(iface)
		if err == nil {
			continue
		}
		if missing := index == 0; missing || needsCarrier[iface] {
			return &spec.Regression{Reason: err.Error()}
		}
	}
	return nil
}

// trackerFault waits for the first result of everything that an instance starts to track, and checks it.
func (v *Verifier) trackerFault(ctx context.Context, was, is spec.VRRPInstance, d spec.Desired) *spec.Regression {
	if fault := v.trackedInterfaceFault(was, is); fault != nil {
		return fault
	}
	if fault := v.trackedScriptFault(ctx, was, is, d); fault != nil {
		return fault
	}
	return v.trackedServiceFault(ctx, was, is, d)
}

func (v *Verifier) trackedInterfaceFault(was, is spec.VRRPInstance) *spec.Regression {
	for _, iface := range newTrackers(was.TrackInterfaces, is.TrackInterfaces) {
		_, err := v.Links.Carrier(iface)
		up := err == nil
		if faults(is.TrackInterfaces[iface], spec.CheckScript{}, up) {
			return &spec.Regression{Reason: fmt.Sprintf("it tracks interface %s, which is %s", iface, upOrDown(up))}
		}
	}
	return nil
}

func (v *Verifier) trackedScriptFault(ctx context.Context, was, is spec.VRRPInstance, d spec.Desired) *spec.Regression {
	for _, name := range newTrackers(was.TrackScripts, is.TrackScripts) {
		script, exists := d.CheckScripts[name]
		if !exists {
			continue
		}

		passing := await(ctx, name, v.Checks.Script)
		if !faults(is.TrackScripts[name], script, passing) {
			continue
		}

		result := "passes, with inverse = true"
		if status := v.Checks.Scripts()[name]; !status.Passing {
			result = "fails: " + status.Reason
		}
		return &spec.Regression{Reason: fmt.Sprintf("it tracks check script %q, which %s", name, result)}
	}
	return nil
}

func (v *Verifier) trackedServiceFault(ctx context.Context, was, is spec.VRRPInstance, d spec.Desired) *spec.Regression {
	for _, name := range newTrackers(was.TrackVirtualServers, is.TrackVirtualServers) {
		if _, exists := d.VirtualServers[name]; !exists {
			continue
		}

		up := await(ctx, name, v.Services.Service)
		if !faults(is.TrackVirtualServers[name], spec.CheckScript{}, up) {
			continue
		}

		fault := &spec.Regression{Reason: fmt.Sprintf("it tracks virtual server %q, which is %s", name, upOrDown(up))}
		if len(d.RealServers[name]) == 0 {
			fault.Reason += ". Add its real servers in an earlier apply, or list them in depends_on"
			fault.RetryFor = SiblingWait
		}
		return fault
	}
	return nil
}

// newTrackers returns the names of the trackers that are new or changed, sorted.
func newTrackers(was, is map[string]spec.Track) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(is)), func(name string) bool {
		old, tracked := was[name]
		return tracked && spec.Equal(old, is[name])
	})
}

// faults reports whether a result keeps the director from holding the VIPs, or from serving them.
func faults(t spec.Track, script spec.CheckScript, passing bool) bool {
	trips := passing == t.Inverse
	isEssential := t.Weight == 0 || t.Proves(script)

	return trips && isEssential
}

func upOrDown(up bool) string {
	if up {
		return "up"
	}
	return "down"
}

// await returns the result of an object once it is known, or when the context is done.
func await(ctx context.Context, name string, result func(string) (passing, known bool)) bool {
	for {
		passing, known := result(name)
		if known || !goroutine.Sleep(ctx, resultPoll) {
			return passing
		}
	}
}
