package serving_test

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestServiceWithoutWeightOffersToEndADrainThatHelps(t *testing.T) {
	t.Parallel()

	// Only the third server would get clients again: the first is not drained, and the second has weight 0.
	s := with(director(spec.InstanceActive, idle, drained, drained), func(s *service) {
		s.RealServers["10.0.0.2:80"] = spec.NewObject(spec.RealServer{}, drained)
	})

	got := reportOn(s).Problems[0].Step
	if got.Command != "lvs-agent drain --cluster --undo web 10.0.0.3:80" || got.Effect != spec.NeedsDecision {
		t.Errorf("the step is %+v", got)
	}
}

func TestOnlyUnansweredClientsGetTheFixOfTheForwardingProbe(t *testing.T) {
	t.Parallel()
	const probeFix = "add the VIP to the real servers"

	for server, want := range map[spec.RealServerState]string{passing: probeFix, failing: "repair the real servers"} {
		s := with(director(spec.InstanceActive, server), func(s *service) {
			s.Status.Unanswered = "the servers lack the VIP"
			s.WarningDetails = spec.Warnings{{Code: spec.WarningClientsUnanswered, Fix: probeFix}, {Code: spec.WarningPortReuse, Fix: "other"}}
		})
		if got := reportOn(s).Problems[0].Fix; !strings.HasPrefix(got, want) {
			t.Errorf("healthy is %t: the fix is %q, want %q", server.Healthy, got, want)
		}
	}
}
