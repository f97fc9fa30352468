package serving_test

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestUnfenceIsOfferedOnlyIfTheSuccessorHasStopped(t *testing.T) {
	t.Parallel()
	database := func(state spec.InstanceState, check spec.CheckScriptState) *spec.Snapshot {
		s := asPrimary(proxy(state, ""))
		s.CheckScripts["db"] = spec.NewObject(s.CheckScripts["db"].Spec, check)
		return s
	}

	for name, c := range map[string]struct {
		successor     *spec.Snapshot
		host, command string
	}{
		"running":     {database(spec.InstanceActive, spec.CheckScriptState{Passing: true}), "d1", spec.AgentLogCommand},
		"stopped":     {database(spec.InstanceFault, spec.CheckScriptState{Stopped: true}), "d1", "lvs-agent unfence vi"},
		"silent":      {database(spec.InstanceFault, spec.CheckScriptState{}), "d2", spec.ListenersCommand},
		"unreachable": {nil, "d2", spec.ListenersCommand},
	} {
		fenced := database(spec.InstanceFault, spec.CheckScriptState{Passing: true, SupersededBy: "d2"})
		got := serving.Cluster{"d1": fenced, "d2": c.successor}.VIP(spec.KindVRRPInstance.Named("vi")).Problems[0]

		// Only a MySQL replica needs read_only.
		if got.Step.Host != c.host || got.Step.Command != c.command || strings.Contains(got.Fix, "read_only") {
			t.Errorf("%s: %+v, want %q on %s", name, got, c.command, c.host)
		}
	}
}
