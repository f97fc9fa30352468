package vrrp

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

type change = impact.Change[spec.VRRPInstance]

// instanceImpact warns of a change that takes the VIPs down for an election, moves them, or removes some. A new
// version, interval, password or transport does none of that: the active director keeps its role while the backups are
// held back.
func instanceImpact(c change) (diags diag.Diagnostics) {
	directors := slices.Sorted(maps.Keys(c.Before))
	i := slices.IndexFunc(directors, func(d string) bool { return stateOn(c, d).State == spec.InstanceActive })
	if i < 0 {
		return nil
	}

	active := directors[i]
	before := c.Before[active].Spec
	warn := func(what, detail string, args ...any) {
		diags.AddWarning("VRRP Instance "+c.Before[active].Key+" "+what, fmt.Sprintf(detail, args...))
	}

	if len(c.After) == 0 {
		return releaseWarning(c, active, nil)
	}

	if !c.Known("name", "virtual_router_id", "interface", "members", "virtual_addresses", "excluded_addresses") {
		if c.Replaces {
			return diag.Diagnostics{impact.ReplacedForUnknown("VRRP Instance " + c.Before[active].Key)}
		}
		warn("May Be Interrupted", "Some of its attributes are not known until apply. A new virtual_router_id or "+
			"interface restarts the election, and new priorities can move the VIPs away from %s.", active)
		return diags
	}

	next := nextActive(c, active)
	if c.Replaces {
		return replacementWarnings(c, active, next)
	}
	if next == "" {
		warn("Loses Its Active Director", "%s gives up the VIPs, and every other reachable member is in fault. The apply "+
			"fails if no member can take them over by then.", active)
		return diags
	}

	// The first director to be active with the new spec, and what it has now.
	first, former := active, before
	if _, stays := c.After[active]; !stays {
		first = next
		former.Interface = cmp.Or(c.Before[next].Spec.Interface, c.After[next].Interface)
	}
	after := c.After[first]

	switch {
	case !sameVirtualRouter(former, after):
		warn("Is "+absence(after), "A new virtual_router_id, interface or address family restarts the instance. The VIPs are down "+
			"until %s wins a new election.", first)
	case before.VirtualMAC != after.VirtualMAC && c.Known("virtual_mac"):
		warn("Changes Its MAC Address", "Neighbors can lose packets to the VIPs until they receive the gratuitous ARP or "+
			"neighbor advertisement.")
	}

	if next != active {
		warn("Fails Over Once", "%s", failoverText(c, active, next))
	} else if back := failsBackTo(c, active); back != "" {
		warn("Fails Back to "+back, "%s has the higher priority, but its configuration is out of date. Once an apply has updated it "+
			"and it can serve, it takes over from %s.%s", back, active, failoverEffects(c, active))
	}
	return append(diags, releaseWarning(c, active, after.VIPs())...)
}

// replacementWarnings warns of a destroy and a create. Neither happens to an instance that only passes to another resource, as in a
// reordered list. next is the result of nextActive.
func replacementWarnings(c change, active, next string) (diags diag.Diagnostics) {
	const unlessKept = "Unless another resource in this plan keeps the instance, "
	subject := "Replacing VRRP Instance " + c.Before[active].Key

	if next == "" {
		diags.AddWarning(subject+" Can Remove Its Active Director", fmt.Sprintf(unlessKept+"%s gives up the VIPs. Every other "+
			"reachable member is in fault.", active))
		return diags
	}

	after := c.After[next]
	diags.AddWarning(subject+" Can Take It "+absence(after), fmt.Sprintf(
		"The name changes together with virtual_router_id, interface or the address family, so Terraform replaces the resource. "+
			unlessKept+"the VIPs are down from the destroy until %s wins a new election. To change only the name without an "+
			"election, do that in a separate apply.", next))

	if next != active {
		diags.AddWarning(subject+" Can Cause a Failover", unlessKept+failoverText(c, active, next))
	}
	return append(diags, releaseWarning(c, active, after.VIPs())...)
}

// failoverText describes a move of the VIPs. An apply does not wait for a preemption, so its end is no signal to begin maintenance.
func failoverText(c change, active, next string) string {
	if !keepsRunning(c, active) {
		return fmt.Sprintf("%s takes over from %s, if it is eligible by then.%s", next, active, failoverEffects(c, active))
	}

	return fmt.Sprintf("%[1]s takes over from %[2]s only when it is ready and outranks %[2]s, which may be after the apply has finished. "+
		"Until then, stopping a service on %[2]s breaks its sessions.%[3]s\n\n"+
		"For maintenance, run lvs-agent failover %[4]s on %[2]s instead, and lvs-agent failover --undo %[4]s afterward.",
		next, active, failoverEffects(c, active), c.Before[active].Key)
}

// keepsRunning reports whether a director's instance survives the change without a restart.
func keepsRunning(c change, director string) bool {
	after, stays := c.After[director]
	return stays && !c.Replaces && sameVirtualRouter(c.Before[director].Spec, after)
}

// releaseWarning warns of the active director's VIPs that neither stay in the instance nor move to another object.
func releaseWarning(c change, active string, kept []netip.Addr) (diags diag.Diagnostics) {
	before := c.Before[active]
	var gone []string
	for _, vip := range before.Spec.VIPs() {
		// A replacement does not hand its VIPs to other objects.
		moves := !c.Replaces && c.Moves(active, vip)
		if !moves && !slices.Contains(kept, vip) {
			gone = append(gone, vip.String())
		}
	}
	if gone == nil {
		return nil
	}
	slices.Sort(gone)

	summary := "VRRP Instance " + before.Key + " Releases " + diagnostic.JoinNames(gone)
	if len(c.After) == 0 || c.Replaces {
		// The instance itself may pass to another resource, with all of its VIPs.
		summary = "The Resource of " + summary
	}

	detail := "Unless another resource in this plan takes over a released VIP, connections to it break."
	if len(c.After) == 0 {
		detail += stoppedServices(c.Snapshots[active], gone) + fmt.Sprintf("\n\nTo give the instance to another resource instead, "+
			"keep name = %q or use a moved block.", before.Key)
	}
	if !c.Replaces {
		detail += " To move a VIP instead, add it in this plan to an instance with another virtual_router_id, or to an anycast address."
	}

	diags.AddWarning(summary, detail)
	return diags
}

// stoppedServices names the virtual servers that are served on some VIPs.
func stoppedServices(s *spec.Snapshot, vips []string) string {
	var served []string
	for _, name := range slices.Sorted(maps.Keys(s.VirtualServers)) {
		if slices.Contains(vips, s.VirtualServers[name].Spec.Address.String()) && serving.CanServe(s, name).Verdict == spec.VerdictYes {
			served = append(served, name)
		}
	}
	if served == nil {
		return ""
	}
	return " That would affect virtual server " + spec.FirstFew(served) + "."
}

func stateOn(c change, director string) spec.VRRPInstanceState {
	return c.Snapshots[director].VRRPInstances[c.Before[director].Key].Status
}

// absence describes how long an instance that restarts takes to become active.
func absence(v spec.VRRPInstance) string {
	if v.Priority == spec.OwnerPriority {
		return "Down Briefly" // the address owner does not wait for adverts
	}
	away := spec.ActiveDownInterval(v.Version, v.Priority, v.AdvertisementInterval.Std())
	precision := 100 * time.Millisecond
	if away < time.Second {
		precision = 10 * time.Millisecond
	}
	return "Down for About " + away.Round(precision).String()
}

func failoverEffects(c change, active string) (text string) {
	if group := c.Before[active].Spec.SyncGroup; group != "" {
		text = fmt.Sprintf(" The instances of sync_group %q move only together.", group)
	}

	if serving.HasUnsyncedConnections(c.Snapshots[active], c.Before[active].Key) {
		text += " Without connection sync, open connections can break."
	}
	return text + drainEffect(c, active)
}

// drainEffect describes what drain_timeout does to the connections of programs on the director that loses the VIPs.
func drainEffect(c change, active string) string {
	before := c.Before[active].Spec
	if before.DrainTimeout == nil {
		return ""
	}

	subject := " Open connections to programs on " + active
	if !before.Drains() {
		return subject + " are reset."
	}

	// Only an instance that keeps running, on the same interface, can finish a drain.
	after := c.After[active]
	keepsInterface := keepsRunning(c, active) && before.VirtualMAC == after.VirtualMAC
	if !keepsInterface || !after.Drains() {
		return subject + " can break. To drain them, run lvs-agent failover --wait-for-drain NAME there first."
	}
	return subject + " can finish within drain_timeout."
}

// nextActive returns the director that is active as a result of the change, or "" if none can be.
func nextActive(c change, active string) (next string) {
	_, stays := c.After[active]
	vacant := !stays || c.Replaces
	if stays {
		next = active
	}

	for _, d := range slices.Sorted(maps.Keys(c.After)) {
		staysInFault := stateOn(c, d).State == spec.InstanceFault && sameFaultCauses(c.Before[d].Spec, c.After[d])
		competes := vacant || mayPreempt(c, d, active)
		if staysInFault || !competes {
			continue
		}
		if next == "" || priorityAfter(c, d) > priorityAfter(c, next) {
			next = d
		}
	}
	return next
}

// mayPreempt reports whether a higher priority would let a director take over from the active one after the change.
func mayPreempt(c change, director, active string) bool {
	before, after := c.Before[director].Spec, c.After[director]
	if !preempts(after) {
		return false
	}

	// An instance that restarts enters a new election, whatever kept it a backup before.
	if !sameVirtualRouter(before, after) {
		return true
	}

	// A director that could preempt already is waiting for something that the plan does not change.
	state := stateOn(c, director)
	waits := preempts(before) && state.EffectivePriority > stateOn(c, active).EffectivePriority
	return !waits && !state.Failover
}

func preempts(v spec.VRRPInstance) bool { return v.Preempt || v.Priority == spec.OwnerPriority }

// sameFaultCauses reports whether the same interfaces and trackers put two instances in fault.
func sameFaultCauses(a, b spec.VRRPInstance) bool {
	same := func(a, b spec.Track) bool { return a.Weight == b.Weight && a.Inverse == b.Inverse }
	sameInterface := a.Interface == b.Interface && a.TracksPrimaryInterface() == b.TracksPrimaryInterface()
	sameTrackers := maps.EqualFunc(a.TrackScripts, b.TrackScripts, same) &&
		maps.EqualFunc(a.TrackInterfaces, b.TrackInterfaces, same) &&
		maps.EqualFunc(a.TrackVirtualServers, b.TrackVirtualServers, same)

	return sameInterface && sameTrackers
}

// priorityAfter returns the effective priority of a director after the change.
func priorityAfter(c change, director string) int {
	s, after := c.Snapshots[director], c.After[director]
	if after.Priority == spec.OwnerPriority {
		return after.Priority
	}

	priority := stateOn(c, director).EffectivePriority + weighted(s, after) - weighted(s, c.Before[director].Spec)
	return min(max(priority, 1), spec.OwnerPriority-1)
}

// weighted returns a priority with the weights of its trackers. What the snapshot does not show counts as passing.
func weighted(s *spec.Snapshot, v spec.VRRPInstance) int {
	priority := v.Priority
	for name, track := range v.TrackScripts {
		script, exists := s.CheckScripts[name]
		priority += track.PriorityChange(!exists || script.Status.Passing)
	}
	for name, track := range v.TrackVirtualServers {
		priority += track.PriorityChange(s.VirtualServers[name].Status.State != spec.ServiceDown)
	}
	for _, track := range v.TrackInterfaces {
		priority += track.PriorityChange(true)
	}
	return min(max(priority, 1), spec.OwnerPriority)
}
