package main

import (
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/cmd/lvs-agent/internal/view"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestFailoverPrintsHowToUndoIt(t *testing.T) {
	t.Parallel()
	status := spec.VRRPInstanceStatus{
		VRRPInstanceState: spec.VRRPInstanceState{
			State:        spec.InstanceBackup,
			Failover:     true,
			ActiveRouter: "192.0.2.12",
		},
	}
	var got strings.Builder
	printFailover(&got, "web", status)
	want := "web is backup here and will not take over unless the active director goes down or yields after a failure; to undo:\n    lvs-agent failover --undo web\nactive router: 192.0.2.12\n"
	if diff := cmp.Diff(want, got.String()); diff != "" {
		t.Errorf("printed (-want +got):\n%s", diff)
	}
	got.Reset()
	view.PrintStatus(view.ScreenOf(&got), spec.Status{VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": status}}, nil, time.Now())
	if !strings.Contains(got.String(), "manual failover") {
		t.Errorf("the status does not show the failover:\n%s", &got)
	}
}

func TestFailoverNamesOnlyTheWarningsAboutMissingSync(t *testing.T) {
	t.Parallel()
	all := spec.Warnings{{Code: spec.WarningSyncUnavailable}, {Code: spec.WarningLinkDown}, {Code: spec.WarningSyncImpaired}}

	if diff := cmp.Diff(spec.Warnings{all[0], all[2]}, missingSync(all)); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}
