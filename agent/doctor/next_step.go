package doctor

import (
	"cmp"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// nextStep returns the fix that doctor prints. The status refers to doctor for some warnings, which would be circular here.
// That is recognized by the command, because the warning may come from an agent of another version.
func nextStep(w spec.Warning) string {
	general := w.Code.Step().Advice
	if w.RefersToDoctor() {
		return cmp.Or(general, spec.FixByRunning("look for the first error in the agent's log", spec.AgentLogCommand))
	}

	fix := cmp.Or(w.Fix, general)
	_, commands := spec.Warning{Fix: fix}.Parts()
	showsMore := w.Step.Effect == spec.Reads && w.Step.Command != "" && w.Step.Command != spec.DoctorCommand
	if showsMore && fix != "" && len(commands) == 0 && w.Director != "" {
		return spec.FixByRunning(fix+"; for details, run on "+w.Director, w.Step.Command)
	}
	return fix
}
