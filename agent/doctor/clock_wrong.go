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
		Symptom: "certificates are refused as not valid yet: this machine's clock is slow, or that of the one that made them was fast",
		Remedy:  "`timedatectl set-ntp true`, and `lvs-agent renew` if the clock is right",
		Free:    true,
		find: func(_ context.Context, d *Director) (all spec.Warnings, _ error) {
			for _, c := range d.Status.Certificates {
				if time.Now().Before(c.Begins) {
					all = append(all, spec.Warning{
						Object:  spec.Subject{Name: c.File},
						Message: fmt.Sprintf("by this machine's clock the certificate is not valid yet, but from %s on", c.Begins.UTC().Format(time.RFC3339)),
						Fix:     "set the clock (timedatectl set-ntp true); if it is right, renew the certificate: it was made by a fast clock",
					})
				}
			}
			return all, nil
		},
	}
}
