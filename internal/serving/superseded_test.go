package serving_test

import (
	"slices"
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
	if verdict.Served.Verdict != serving.No || verdict.Served.Reason != serving.Superseded || !namesBoth {
		t.Errorf("verdict: %+v", verdict)
	}
}
