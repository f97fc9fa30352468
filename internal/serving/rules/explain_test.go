package rules

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestUnreachableDirectorIsExplained(t *testing.T) {
	t.Parallel()
	for noAccess, want := range map[bool]int{false: 1, true: 0} {
		directors := []spec.ClusterDirector{{Name: "d1", NoAccess: noAccess}, {Name: "d2", Snapshot: st.Snapshot(st.State(), "vi")}}

		got := Report(directors).Explanations["vi"]
		if len(got) != want {
			t.Errorf("no access %t: %+v, want %d explanations", noAccess, got, want)
		}
		for _, e := range got {
			if e.Rule != spec.RuleUnreadable || e.Candidate != "d1" || e.Fix == "" {
				t.Errorf("%+v, want the rule unreadable for d1, with a fix", e)
			}
		}
	}
}
