package trial

import "context"

// admitTracker decides about a write of a VRRP instance or an anycast address. A script that only health checks use has no
// result, and a tracker without one takes its VIPs down. So such a script starts first, even for a write that is not verified,
// and runs until the write has been applied.
func (v *Verifier) admitTracker(ctx context.Context, w Write, admit func(context.Context, Write) (Admission, error)) (Admission, error) {
	scripts := v.newlyTracked(w)
	if len(scripts) == 0 {
		return admit(ctx, w)
	}

	idle, release := v.Checks.RunIdle(scripts)
	for _, name := range idle {
		await(ctx, name, v.Checks.Script)
	}
	if err := ctx.Err(); err != nil {
		release()
		return Admission{}, err
	}

	admission, err := admit(ctx, w)
	if err != nil {
		release()
		return Admission{}, err
	}

	running := admission
	running.Done = func() {
		defer release()
		admission.release()
	}
	return running, nil
}

// newlyTracked returns the scripts that a write starts to track. It leaves the error of an invalid write to later steps.
func (v *Verifier) newlyTracked(w Write) []string {
	needsNoResult := w.Deletes || w.DryRun && !w.Verify
	if needsNoResult {
		return nil
	}

	before, after, err := v.preview(w)
	if err != nil {
		return nil
	}
	return newTrackers(trackedScripts(before.Only(w.Kind, w.Key)), trackedScripts(after.Only(w.Kind, w.Key)))
}
