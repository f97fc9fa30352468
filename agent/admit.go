package agent

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
)

// admit runs the trial of a verified write.
func (a *Agent) admit(ctx context.Context, w trial.Write) (trial.Admission, error) {
	try := kindHandlers[w.Kind].try
	if try == nil || !w.Verify || w.Deletes {
		return trial.Admission{}, nil
	}
	before := a.store.Desired()
	after, err := w.Preview(before)
	if err != nil {
		return trial.Admission{}, err
	}
	done, err := try(a, ctx, w.Key, before, after)
	return trial.Admission{Done: done}, err
}
