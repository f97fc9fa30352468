package vrrp

import (
	"errors"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestKernelFailures_WarnOnlyWhileTheyPersist(t *testing.T) {
	t.Parallel()
	for task, code := range map[kernelTask]spec.WarningCode{
		addRoutes: spec.WarningRouteMissing, addRules: spec.WarningRuleMissing,
		removeUnwanted: spec.WarningKernelRejects, announceVIPs: spec.WarningKernelRejects,
	} {
		err := errors.ErrUnsupported
		if task == addRoutes {
			err = errors.Join(&spec.RouteError{Err: err})
		}

		var f kernelFailures
		for second, attempt := range []struct {
			err   error
			warns bool
		}{{err, false}, {err, false}, {err, true}, {nil, false}, {err, false}} {
			f.record(task, attempt.err, time.Unix(int64(second), 0))
			got := f.warnings()
			if (got != nil) != attempt.warns || got != nil && got[0].Code != code {
				t.Errorf("%s, after %d s: %v", task, second, got)
			}
		}
	}
}
