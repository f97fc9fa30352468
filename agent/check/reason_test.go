package check

import (
	"errors"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOneFailedProbeMakesARoundConclusive(t *testing.T) {
	t.Parallel()
	full := inconclusiveError{reason: errors.New("too many clients"), fullPort: 5432, hidesRole: true}

	if e := asInconclusive(joinErrors([]error{nil, full, errNoFreePort})); e == nil || e.fullPort != 5432 || !e.hidesRole {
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
