package doctor

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func ipvsMissing() Cause {
	return Cause{
		Name:    "ipvs_missing",
		Symptom: "nothing is balanced: the kernel has no IPVS",
		Remedy:  "`modprobe ip_vs`, and `ip_vs` in a file in `/etc/modules-load.d`; for a container, on its host",
		find: func(_ context.Context, d *Director) (spec.Warnings, error) {
			if len(d.Desired.VirtualServers) == 0 || d.Status.IPVS.Available {
				return nil, nil
			}
			return spec.Warnings{{
				Object: spec.Subject{Name: "IPVS"}, Message: d.Status.IPVS.Reason,
				Fix: "if modprobe finds no module, install the kernel's package that has it; for a container, load it on its host",
			}}, nil
		},
	}
}
