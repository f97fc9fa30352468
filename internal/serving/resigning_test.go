package serving_test

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestResigningDirectorServesUntilItsSuccessorIsActive(t *testing.T) {
	t.Parallel()
	stopped := spec.Answer{Verdict: spec.VerdictNo, Reason: spec.ReasonTrackerFails}

	for name, c := range map[string]struct {
		former    spec.VRRPInstanceState
		successor spec.InstanceState
		want      spec.Verdict
	}{
		"election":             {spec.VRRPInstanceState{Resigning: true}, spec.InstanceBackup, spec.VerdictYes},
		"no split brain":       {spec.VRRPInstanceState{Resigning: true}, spec.InstanceActive, spec.VerdictYes},
		"its service fails":    {spec.VRRPInstanceState{Resigning: true, LocalService: stopped}, spec.InstanceBackup, spec.VerdictNo},
		"the successor counts": {spec.VRRPInstanceState{Resigning: true, LocalService: stopped}, spec.InstanceActive, spec.VerdictYes},
		"it is only starting":  {spec.VRRPInstanceState{}, spec.InstanceBackup, spec.VerdictUnknown},
	} {
		former := proxy(spec.InstanceInitialize, "")
		instance := former.VRRPInstances["vi"]
		instance.Status = c.former
		instance.Status.State = spec.InstanceInitialize
		former.VRRPInstances["vi"] = instance

		if got := reportOn(former, proxy(c.successor, "")).VRRPInstances["vi"].Served; got.Verdict != c.want {
			t.Errorf("%s: %+v, want %s", name, got, c.want)
		}
	}
}
