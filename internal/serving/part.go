package serving

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// Part reports whether a director could serve an object without the others, and whether it has the object's traffic now.
// Objects that serve no clients themselves always get Yes.
func Part(s *spec.Snapshot, object spec.Subject) (able spec.Answer, carries bool) {
	switch object.Kind {
	case spec.KindVirtualServer:
		return CanServe(s, object.Name), Carries(s, object.Name)

	case spec.KindVRRPInstance, spec.KindAnycastAddress:
		members := Cluster{"": s}.vipOf(object).members
		if len(members) == 0 {
			return no(NotConfigured, "it lacks the "+object.String()), false
		}

		m := members[0]
		if m.role == ineligible {
			return no(Ineligible, m.detail), false
		}
		return m.service(), m.carries()

	default:
		return yes(), false
	}
}
