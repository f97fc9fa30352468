package gateway

import "testing"

func TestDownloadsSurvivePowerLossAndReboot(t *testing.T) {
	t.Parallel()
	stack := NAT()
	site := stack.MustDeploy(t)

	stack.MustSurvive(t, site, powerLossAndReboot(stack))
	stack.MustSurvive(t, site, cutLink())
}

func TestDownloadsSurviveMovesOnlyWhileConntrackdRuns(t *testing.T) {
	t.Parallel()
	stack := NAT()
	site := stack.MustDeploy(t)

	stack.MustSurvive(t, site, moveAndReturn(stack))
	stack.MustSurvive(t, site, crash())

	control := plannedMove()
	control.BreaksDownloads, control.Recovers = true, false
	stack.MustSurvive(t, site, control)
}
