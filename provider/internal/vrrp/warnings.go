package vrrp

import (
	"fmt"
	"maps"
	"slices"

	"github.com/hashicorp/terraform-plugin-framework/types"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/attribute"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/lifecycle"
)

// instanceFailure says why a director cannot be active for an instance.
func instanceFailure(s *spec.Snapshot, name string) (why, consequence string) {
	instance := s.VRRPInstances[name].Status
	if instance.State != spec.InstanceFault {
		return "", ""
	}
	return fmt.Sprintf("%s is in fault: %s", name, instance.Reason), ". No director is active for it: the addresses " +
		"are nowhere."
}

// instanceWarnings says what other routers disagree about, and that a sync group has only one member.
func instanceWarnings(s *spec.Snapshot, name string) (all []lifecycle.ReadWarning) {
	for _, warning := range s.VRRPInstances[name].Warnings {
		all = append(all, lifecycle.ReadWarning{Text: warning.Detail + ".", Answer: lifecycle.MeantOtherRouters})
	}
	if lonely := syncGroupWarning(s, name); lonely != "" {
		all = append(all, lifecycle.ReadWarning{Text: lonely, Answer: lifecycle.MeantLoneSyncGroup})
	}
	return all
}

func syncGroupWarning(s *spec.Snapshot, name string) string {
	group := s.VRRPInstances[name].Spec.SyncGroup
	if group == "" {
		return ""
	}
	for other, v := range s.VRRPInstances {
		if other != name && v.Spec.SyncGroup == group {
			return ""
		}
	}
	return fmt.Sprintf("it is alone in its sync_group %q, which so does nothing: another instance that goes with it "+
		"needs the same one.", group)
}

// ConfigWarnings reports members of equal priority. Their addresses then decide which one is active.
func (m *instanceModel) ConfigWarnings() (warnings spec.FieldErrors) {
	if m.IsMeant(lifecycle.MeantEqualPriority) {
		return nil
	}
	members := map[int64][]string{}
	for _, name := range slices.Sorted(maps.Keys(m.Members.Elements())) {
		own := attribute.Get[types.Int64](attribute.Entry(m.Members, name), "priority")
		if !own.IsUnknown() && !attribute.Entry(m.Members, name).IsUnknown() {
			priority := int64(attribute.IntOr(own, spec.DefaultPriority))
			members[priority] = append(members[priority], name)
		}
	}
	for _, priority := range slices.Sorted(maps.Keys(members)) {
		if equal := members[priority]; len(equal) > 1 {
			warnings = append(warnings, spec.FieldError{Pointer: "/members", Detail: fmt.Sprintf(
				"%s have the same priority, %d: which of them becomes active is chance, and then up to their "+
					"addresses. Give each its own.", diagnostic.JoinNames(equal), priority) + lifecycle.HowToAnswer(lifecycle.MeantEqualPriority)})
		}
	}
	return warnings
}
