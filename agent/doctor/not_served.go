package doctor

import (
	"context"
	"errors"
	"slices"
	"strings"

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

	// An earlier cause has reported this director's own keepalived.
	problems := slices.DeleteFunc(d.Serving.AttributedProblems(), func(w spec.Warning) bool {
		return w.Code == spec.WarningKeepalivedRuns && w.Director == d.Status.Name
	})
	if len(d.Serving.Notes) > 0 {
		return problems, errors.New(strings.Join(d.Serving.Notes, "; "))
	}
	return problems, nil
}

func servingAdvice() Cause {
	return Cause{
		Name:    "serving_advice",
		Symptom: "Advice: a backup is in the fault state, so it may be unable to take over; or a database is not known to replicate",
		Remedy:  "Set `proves_service` on the tracker, or grant the privilege that the advice names",
		Advises: true,
		find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			if d.Serving == nil {
				return nil, nil
			}
			return d.Serving.Advice, nil
		},
	}
}
