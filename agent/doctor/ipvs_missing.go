package doctor

import (
	"context"
	"strings"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func ipvsMissing() Cause {
	return Cause{
		Name:    "ipvs_missing",
		Symptom: "No traffic is balanced: the kernel has no IPVS",
		Remedy:  "Run `modprobe ip_vs`, and add `ip_vs` to a file in `/etc/modules-load.d`. For a container, do this on its host",
		find:    findIPVSMissing,
	}
}

func findIPVSMissing(_ context.Context, d *Director) (spec.Warnings, error) {
	if len(d.Desired.VirtualServers) == 0 || d.Status.IPVS.Available {
		return nil, nil
	}
	found := spec.Warning{Object: spec.Subject{Name: "IPVS"}, Message: d.Status.IPVS.Reason}
	if forbidden := strings.Contains(found.Message, syscall.EPERM.Error()); !forbidden { // that reason includes its fix
		found.Fix = "for a container, load the module on the host; if modprobe finds none, " + kmod.InstallFix()
	}
	return spec.Warnings{found}, nil
}
