package trial

import (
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
	name := w.Key
	was, is := before.VRRPInstances[name], after.VRRPInstances[name]
	var joined []string
	if is.SyncGroup != "" && is.SyncGroup != was.SyncGroup {
		for other, instance := range before.VRRPInstances {
			if instance.SyncGroup == is.SyncGroup {
				joined = append(joined, other)
			}
		}
	}
	slices.Sort(joined)
	victim := name
	if !v.participates(name) {
		// An instance that is new or in fault can only hurt the group that it joins, if that already carries traffic.
		i := slices.IndexFunc(joined, func(other string) bool { return v.serves(before, other) })
		if i < 0 {
			return nil
		}
		victim, was = joined[i], spec.VRRPInstance{}
	}

	fault := v.interfaceFault(was, is)
	if fault == nil && !w.TrackersMayFail {
		if fault = v.trackerFault(ctx, was, is, before); fault != nil {
			fault.TripsTracker = victim == name
		}
	}
	if i := slices.IndexFunc(joined, func(other string) bool { return !v.participates(other) }); fault == nil && i >= 0 {
		fault = &spec.Regression{Reason: fmt.Sprintf("%q in sync group %q is in fault", joined[i], is.SyncGroup)}
	}
	if fault == nil || ctx.Err() != nil {
		return ctx.Err()
	}
	fault.Reason = fmt.Sprintf("VRRP instance %q would lose its VIPs: %s", victim, fault.Reason)
	return fault
}

// interfaceFault checks the interfaces that an instance starts to depend on.
func (v *Verifier) interfaceFault(was, is spec.VRRPInstance) *spec.Regression {
	if was.Interface != is.Interface || was.Family() != is.Family() || !was.TracksPrimaryInterface() && is.TracksPrimaryInterface() {
		if _, _, err := v.Links.Source(is.Interface, is.Family()); err != nil {
			return &spec.Regression{Reason: err.Error()}
		}
	}
	for _, vip := range is.VirtualAddresses {
		from, to, kept := was.InterfaceOf(vip), is.InterfaceOf(vip), slices.Contains(was.VirtualAddresses, vip)
		if from == to && (kept || to == is.Interface) {
			continue
		}
		if _, err := v.Links.Carrier(to); err != nil && (kept || is.TrackInterfaces[to].Weight == 0) {
			return &spec.Regression{Reason: err.Error()}
		}
		_, old, _ := v.Links.Source(from, is.Family())
		if _, own, _ := v.Links.Source(to, is.Family()); kept && vip.Contains(old) && !vip.Contains(own) {
			return &spec.Regression{Reason: fmt.Sprintf("the subnet of %s is on %s, not on %s", vip, from, to)}
		}
	}
	return nil
}

// trackerFault waits for the first result of everything that an instance starts to track, and checks it.
func (v *Verifier) trackerFault(ctx context.Context, was, is spec.VRRPInstance, d spec.Desired) *spec.Regression {
	for _, iface := range newTrackers(was.TrackInterfaces, is.TrackInterfaces) {
		if _, err := v.Links.Carrier(iface); faults(is.TrackInterfaces[iface], spec.CheckScript{}, err == nil) {
			return &spec.Regression{Reason: fmt.Sprintf("it tracks interface %s, which is %s", iface, upOrDown(err == nil))}
		}
	}
	for _, name := range newTrackers(was.TrackScripts, is.TrackScripts) {
		if script, exists := d.CheckScripts[name]; exists && faults(is.TrackScripts[name], script, await(ctx, name, v.Checks.Script)) {
			result := "passes, with inverse = true"
			if status := v.Checks.Scripts()[name]; !status.Passing {
				result = "fails: " + status.Reason
			}
			return &spec.Regression{Reason: fmt.Sprintf("it tracks check script %q, which %s", name, result)}
		}
	}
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
			fault.RetryFor = siblingWait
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
	return (t.Weight == 0 || t.Proves(script)) && passing == t.Inverse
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
		if passing, known := result(name); known || !goroutine.Sleep(ctx, resultPoll) {
			return passing
		}
	}
}
