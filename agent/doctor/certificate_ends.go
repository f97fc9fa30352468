package doctor

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func certificateEnds() Cause {
	return Cause{
		Name:    "certificate_ends",
		Symptom: "Terraform soon reaches no director, or reaches none already: the certificate ends",
		Remedy:  "`lvs-agent renew`, if `lvs-agent init` made it",
		find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			return spec.CertificateWarnings(d.Status.Certificates, time.Now()), nil
		},
	}
}
