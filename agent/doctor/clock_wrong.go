package doctor

import (
	"context"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func clockWrong() Cause {
	return Cause{
		Name:    "clock_wrong",
		Symptom: "Certificates are rejected as not yet valid: this host's clock is behind, or the issuer's was ahead",
		Remedy:  "Run `timedatectl set-ntp true`, or `lvs-agent renew` if the clock is correct",
		Free:    true,
		find:    findClockWrong,
	}
}

func findClockWrong(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	for _, c := range d.Status.Certificates {
		if time.Now().Before(c.Begins) {
			all = append(all, spec.Warning{
				Object:  spec.Subject{Name: c.File},
				Message: fmt.Sprintf("the certificate is not valid yet according to this host's clock: it becomes valid at %s", c.Begins.UTC().Format(time.RFC3339)),
				Fix:     spec.FixByRunning("if the clock is correct, the issuer's was ahead, so renew the certificate; otherwise run", "timedatectl set-ntp true"),
			})
		}
	}
	return all, nil
}
