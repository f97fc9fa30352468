package serving

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestCompetingKeepalivedIsAProblemThatChangesNoVerdict(t *testing.T) {
	t.Parallel()
	state := st.With(spec.Desired{}, st.Instance("vi", 100))
	pair := []spec.ClusterDirector{{Name: "d1", Snapshot: st.Snapshot(state, "vi")}, {Name: "d2", Snapshot: st.Snapshot(state)}}
	before := Report(pair)

	pair[1].Snapshot.WarningDetails = spec.Warnings{spec.KeepalivedConflict("keepalived.conf", "192.0.2.100")}
	after := Report(pair)

	if got := after.Problems; len(got) != 1 || got[0].Code != spec.WarningKeepalivedRuns || got[0].Director != "d2" {
		t.Errorf("the headline is %q", got)
	}
	if diff := cmp.Diff(before.VRRPInstances, after.VRRPInstances); diff != "" {
		t.Error(diff)
	}
}
