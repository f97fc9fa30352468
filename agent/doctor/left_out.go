package doctor

import (
	"context"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func leftOut() Cause {
	return Cause{
		Name:    "left_out",
		Symptom: "Advice: a sysctl that `recommended` derives is not set on this host",
		Remedy:  "Remove the cause that it prints, or set the sysctl yourself",
		Advises: true,
		find:    findLeftOut,
	}
}

func findLeftOut(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	for _, s := range d.Status.DerivedSysctls {
		if s.LeftOut != "" {
			all = append(all, spec.Warning{
				Object:  spec.Subject{Name: s.Name},
				Message: fmt.Sprintf("it is not set to %d, because %s. Its purpose: %s", s.Value, s.LeftOut, s.Reason),
				Fix:     "remove that cause if you can",
			})
		}
	}
	return all, nil
}
