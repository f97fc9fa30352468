package serving_test

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestReportShowsHowToInspectTheFirstFailingServer(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		servers []spec.RealServerState
		// want is the address that the command queries.
		want string
	}{
		"all fail":         {[]spec.RealServerState{failing, failing, failing}, "10.0.0.1"},
		"the first passes": {[]spec.RealServerState{passing, failing, failing}, "10.0.0.2"},
		"only the last":    {[]spec.RealServerState{unchecked, drained, failing}, "10.0.0.3"},
	} {
		s := with(director(spec.InstanceActive, c.servers...), func(s *service) { s.Spec = st.Service() })
		got := reportOn(s).FailingChecks
		if len(got) != 1 || got[0].Director != "d1" || got[0].Message != failing.Reason || !strings.Contains(got[0].Step.Command, c.want) {
			t.Errorf("%s: %+v, want %s", name, got, c.want)
		}
	}
}

func TestHealthyDirectorHasNoFailingChecks(t *testing.T) {
	t.Parallel()
	if got := reportOn(asPrimary(st.Snapshot(st.State(), "vi"))).FailingChecks; got != nil {
		t.Errorf("failing checks: %+v", got)
	}
}

func TestOutageGetsTheCommandOfItsFailingCheck(t *testing.T) {
	t.Parallel()
	s := with(director(spec.InstanceActive, failing), func(s *service) { s.Spec = st.Service() })

	got := reportOn(s).Problems[0].Step
	if !strings.HasPrefix(got.Command, "curl ") || !strings.Contains(got.Advice, "repair the real servers") {
		t.Errorf("the step is %+v", got)
	}
}
