package probe

import (
	"errors"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOneFailedProbeMakesARoundConclusive(t *testing.T) {
	t.Parallel()
	full := InconclusiveError{Reason: errors.New("too many clients"), FullPort: 5432, HidesRole: true}

	if e := asInconclusive(joinErrors([]error{nil, full, errNoFreePort})); e == nil || e.FullPort != 5432 || !e.HidesRole {
		t.Errorf("without a failed probe: %+v", e)
	}
	if e := asInconclusive(joinErrors([]error{errors.New("connection refused"), full})); e != nil {
		t.Errorf("with a failed probe: %+v", e)
	}
}

func TestOneStandbyMakesARoundOneOfAStandby(t *testing.T) {
	t.Parallel()
	if err := joinErrors([]error{nil, databaseState{replica: true}.require(spec.RolePrimary)}); !isStandby(err) {
		t.Errorf("%v is no standby", err)
	}
}
