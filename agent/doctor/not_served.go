package doctor

import (
	"context"
	"errors"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/overview"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func notServed() Cause {
	return Cause{
		Name:    "serving",
		Symptom: "A service or VIP is not served or not redundant, or another director is unreachable",
		Remedy:  "Fix the other findings first, then follow this one",
		find:    findNotServed,
	}
}

func findNotServed(_ context.Context, d *Director) (spec.Warnings, error) {
	if d.Serving == nil {
		return nil, nil
	}

	var problems spec.Warnings
	for _, p := range d.problems().Listed() {
		// An earlier cause has reported this director's own keepalived.
		isReported := p.Code == spec.WarningKeepalivedRuns && p.Director == d.Status.Name
		if p.Source == overview.FromServing && !isReported {
			problems = append(problems, p.Warning)
		}
	}

	if len(d.Serving.Notes) > 0 {
		return problems, errors.New(strings.Join(d.Serving.Notes, "; "))
	}
	return problems, nil
}

// problems returns those that status has about the cluster and this director.
func (d *Director) problems() overview.Problems {
	return overview.ProblemsOf(spec.Cluster{Directors: []spec.ClusterDirector{{Name: d.Status.Name, Status: &d.Status}}, Serving: d.Serving})
}

func servingAdvice() Cause {
	return Cause{
		Name:    "serving_advice",
		Symptom: "Advice: a backup is in the fault state, a database is not known to replicate, or a director lacks a default route",
		Remedy:  "Set `proves_service` on the tracker, grant the privilege that the advice names, or add the route",
		Advises: true,
		find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			if d.Serving == nil {
				return nil, nil
			}
			return d.Serving.Advice, nil
		},
	}
}
