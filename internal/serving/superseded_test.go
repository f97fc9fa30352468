package serving_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestVIPOnASupersededDatabaseIsNotServed(t *testing.T) {
	t.Parallel()
	holder, backup := asPrimary(proxy(spec.InstanceActive, "")), asPrimary(proxy(spec.InstanceBackup, ""))
	script := holder.CheckScripts["db"]
	script.Status.SupersededBy = "d2"
	holder.CheckScripts["db"] = script

	verdict := serving.Cluster{"d1": holder, "d2": backup}.VIP(spec.KindVRRPInstance.Named("vi"))
	namesBoth := slices.ContainsFunc(verdict.Problems, func(w spec.Warning) bool { return w.Code == spec.WarningMultiplePrimaries })
	if verdict.Served.Verdict != spec.VerdictNo || verdict.Served.Reason != serving.Superseded || !namesBoth {
		t.Errorf("verdict: %+v", verdict)
	}
}

func TestAFenceNamesItsWayOutOnce(t *testing.T) {
	t.Parallel()
	for restarted, remedy := range map[bool]string{false: "a replica of that on d2", true: "save that in its configuration"} {
		for name, other := range map[string]*spec.Snapshot{
			"live primary":     asPrimary(proxy(spec.InstanceActive, "")),
			"deleted database": proxy(spec.InstanceFault, "no tracker_fails"),
			"deleted host":     nil,
		} {
			fenced := asPrimary(proxy(spec.InstanceFault, ""))
			script := fenced.CheckScripts["db"]
			script.Status.SupersededBy, script.Status.RestartedWritable = "d2", restarted
			fenced.CheckScripts["db"] = script

			problems := serving.Cluster{"d1": fenced, "d2": other}.VIP(spec.KindVRRPInstance.Named("vi")).Problems
			ways := slices.DeleteFunc(slices.Clone(problems), func(w spec.Warning) bool {
				return !strings.HasSuffix(w.Fix, "on d1:\nlvs-agent unfence vi")
			})
			if len(ways) != 1 || !strings.Contains(ways[0].Fix, remedy) || !strings.Contains(ways[0].Fix, "lose the writes") {
				t.Errorf("%s, restarted %t: %+v", name, restarted, problems)
			}
		}
	}
}
