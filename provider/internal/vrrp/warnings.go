package vrrp

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/attr"
	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/conflicts"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// instanceFailure explains why a director cannot be active for an instance.
func instanceFailure(s *spec.Snapshot, name string) (why, consequence string) {
	instance := s.VRRPInstances[name].Status
	if !instance.IsTrouble() {
		return "", ""
	}
	return fmt.Sprintf("%s is in fault: %s", name, instance.Reason), ". No director is active for it, so its VIPs are down."
}

// ineligible explains why a director cannot hold the VIPs of an instance that was just written, or returns "". The rest of
// the apply may still bring up a tracked virtual server, so only scripts and interfaces count.
func ineligible(v *spec.Object[spec.VRRPInstance, spec.VRRPInstanceStatus]) string {
	if v.Status.State == spec.InstanceActive {
		return ""
	}

	tracks := map[spec.TrackerKind]map[string]spec.Track{spec.TrackerScript: v.Spec.TrackScripts, spec.TrackerInterface: v.Spec.TrackInterfaces}
	for _, t := range v.Status.Trackers {
		if track, counts := tracks[t.Kind][t.Name]; counts && track.Weight == 0 && t.IsAdverse() {
			return fmt.Sprintf("%s is %s, and is tracked with weight 0", t.Label(), t.Result)
		}
	}

	// Any other fault lasts, unless it comes from a tracker of this instance or of its sync group.
	mayRecover := func(t spec.TrackerStatus) bool {
		return t.Result == spec.TrackerPending || t.Kind == spec.TrackerVirtualServer
	}
	if v.Status.State == spec.InstanceFault && v.Spec.SyncGroup == "" && !slices.ContainsFunc(v.Status.Trackers, mayRecover) {
		return "it is in fault: " + v.Status.Reason
	}
	return ""
}

// instanceWarnings returns the director's warnings about an instance, and those about its sync group and hooks.
func instanceWarnings(s *spec.Snapshot, name string) spec.Warnings {
	reported := s.VRRPInstances[name].WarningDetails
	return slices.Concat(reported, syncGroupWarnings(s, name), conflicts.HookWarnings(s, name))
}

func syncGroupWarnings(s *spec.Snapshot, name string) spec.Warnings {
	group := s.VRRPInstances[name].Spec.SyncGroup
	if len(s.SyncGroupMembers(group)) != 1 {
		return nil
	}

	return spec.Warnings{{
		Code: spec.WarningLoneSyncGroup, Object: spec.KindVRRPInstance.Named(name),
		Message: fmt.Sprintf("it is the only instance in sync_group %q, so the group has no effect", group),
		Fix:     "set the same sync_group on the instances that must fail over with it",
	}}
}

// ConfigWarnings reports priorities and weights that do not decide which director is active.
func (m *instanceModel) ConfigWarnings() (warnings spec.Warnings) {
	var priorities []int
	members := map[int][]string{}
	for _, name := range slices.Sorted(maps.Keys(m.Members.Elements())) {
		own := attribute.Get[types.Int64](attribute.Entry(m.Members, name), "priority")
		if !own.IsUnknown() && !attribute.Entry(m.Members, name).IsUnknown() {
			priority := attribute.IntOr(own, spec.DefaultPriority)
			priorities = append(priorities, priority)
			members[priority] = append(members[priority], name)
		}
	}

	for _, priority := range slices.Sorted(maps.Keys(members)) {
		if equal := members[priority]; len(equal) > 1 {
			warnings = append(warnings, spec.Warning{
				Code: spec.WarningEqualPriority, Object: spec.KindVRRPInstance.Named(m.Key()), Pointer: "/members",
				Message: fmt.Sprintf("%s have the same priority, %d, so timing and their addresses decide which becomes active",
					diagnostic.JoinNames(equal), priority),
				Fix: "give each a different priority",
			})
		}
	}

	return append(warnings, m.configuredWeightWarnings(priorities)...)
}

// configuredWeightWarnings judges the weights if that needs no other resource. priorities has those of the members, where known.
func (m *instanceModel) configuredWeightWarnings(priorities []int) spec.Warnings {
	v := m.ToSpec("")
	if derivesYield(v) || !isKnown(m.YieldOn) || len(m.Members.Elements()) == 1 {
		return nil
	}

	if !isKnown(m.Members, m.TrackScripts, m.TrackInterfaces, m.TrackVirtualServers) {
		priorities = nil
	}
	return weightWarnings(m.Key(), v, priorities)
}

// weightWarnings warns of weights that can never cause a failover.
func weightWarnings(name string, v spec.VRRPInstance, priorities []int) spec.Warnings {
	if v.YieldsOn(spec.YieldOnService) {
		return nil
	}

	if v.HasIdleWeight() {
		return spec.Warnings{{
			Code: spec.WarningWeightWithoutPreempt, Object: spec.KindVRRPInstance.Named(name), Pointer: "/preempt",
			Message: "with preempt = false, a tracker's weight never causes a failover: a director whose tracker fails " +
				"stays active" + syncGroupCaveat(v),
			Fix: `set yield_on = ["service"], remove preempt = false, or use weight = 0 for a tracker that cannot fail on all ` +
				"directors at the same time",
		}}
	}

	small, found := serving.FindSmallWeights(v, priorities)
	if !found {
		return nil
	}

	// A director that cannot serve a virtual server yields without yield_on, and an owner never yields.
	fix := small.Fix()
	if len(v.TrackScripts) > 0 && !slices.Contains(priorities, spec.OwnerPriority) {
		fix += `, or set yield_on = ["service"]`
	}

	return spec.Warnings{{
		Code: spec.WarningWeightTooSmall, Object: spec.KindVRRPInstance.Named(name), Pointer: "/members",
		Message: small.Problem() + syncGroupCaveat(v), Fix: fix,
	}}
}

// syncGroupCaveat qualifies a warning about a member of a sync group, because validation sees only one resource.
func syncGroupCaveat(v spec.VRRPInstance) string {
	if v.SyncGroup == "" {
		return ""
	}
	return " (the settings of another instance in the sync group may still move the VIPs)"
}

// isKnown reports whether some values are known, with everything in them.
func isKnown(values ...attr.Value) bool {
	for _, value := range values {
		raw, err := value.ToTerraformValue(context.Background())
		if err != nil || !raw.IsFullyKnown() {
			return false
		}
	}
	return true
}

// suppressible lists the codes that lvs_vrrp_instance accepts in meant.
var suppressible = lifecycle.Suppressible{
	spec.WarningEqualPriority:        "members have the same priority",
	spec.WarningWeightWithoutPreempt: "a tracker has a weight, and `preempt` is `false`",
	spec.WarningWeightTooSmall:       "the weights cannot close the gap between the priorities",
	spec.WarningYieldWithoutTracker:  "`yield_on` is set, and no tracker is known to test the service",
	spec.WarningHookStartsTracked:    "a hook starts the service that a tracker requires",
	spec.WarningLoneSyncGroup:        "no other instance is in the `sync_group`",
	spec.WarningNotRedundant:         "no second director can serve the VIPs",
	spec.WarningUnconfirmed:          "no backup director can test a change by connecting to the VIP",
	spec.WarningNoConnectionSync:     "no effect, because only `lvs-agent doctor` reports it",
	spec.WarningPortReuse:            "no effect, because only `lvs-agent doctor` reports it",
	spec.WarningNoTracker:            "nothing checks the director's own service",
	spec.WarningPrefixTooShort:       "a VIP's subnet is larger than that of its interface",
	spec.WarningVIPOffSubnet:         "a new or moved VIP is in no subnet of its interface",
	spec.WarningDuplicateAddress:     "another host has a VIP",
	spec.WarningNotServed:            "clients cannot reach a service on the VIPs",
	spec.WarningUnicastPeerRouted:    "a unicast peer is in another subnet, and `unicast_minimum_ttl` is unset",
	spec.WarningOtherRouters:         "another router's adverts do not match this instance",
}
