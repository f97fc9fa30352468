package report

import (
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func (r *Reporter) staleWarnings() (all spec.Warnings) {
	if remembered := r.Monitor.Missed(); remembered != nil {
		own := spec.NewSnapshot(r.Store.Desired(), spec.Status{})
		own.Partners = r.Partners.Told()
		if missed := own.Missed(remembered); missed != nil {
			all = append(all, spec.Warning{
				Code: spec.WarningStale, Fix: serving.FixMissed("this director", missed), Step: serving.StepMissed(missed),
				Message: "this director has missed changes to " + spec.DescribeMissed(missed) + ", so it takes traffic only if the others fail",
			})
		}
	}

	byDirector := map[string][]spec.MissedChange{}
	for _, m := range r.Store.Desired().MissedChanges() {
		byDirector[m.Director] = append(byDirector[m.Director], m)
	}
	for _, name := range slices.Sorted(maps.Keys(byDirector)) {
		step := serving.StepMissed(byDirector[name]).On(name)
		step.Condition = "when it is back"
		all = append(all, spec.Warning{
			Code: spec.WarningPeerStale, Object: spec.Subject{Name: name}, Fix: "when it is back, " + serving.FixMissed(name, byDirector[name]),
			Message: fmt.Sprintf("director %s has missed changes to %s", name, spec.DescribeMissed(byDirector[name])), Step: step,
		})
	}

	return all
}
