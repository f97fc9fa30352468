package doctor

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func schedulerMissing() Cause {
	return Cause{
		Name:    "scheduler_missing",
		Symptom: "A virtual server is missing from the IPVS table: its scheduler module is not installed",
		Remedy:  "Install the module `ip_vs_NAME`, or use another `scheduler`",
		find:    findSchedulerMissing,
	}
}

func findSchedulerMissing(_ context.Context, d *Director) (all spec.Warnings, _ error) {
	has := d.Status.Facts.Schedulers
	if has == nil || d.hasFound("ipvs_missing") {
		return nil, nil
	}
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VirtualServers)) {
		if v := d.Desired.VirtualServers[name]; !slices.Contains(has, v.Scheduler) {
			all = append(all, spec.Warning{
				Object:  spec.KindVirtualServer.Named(name),
				Message: fmt.Sprintf("this kernel has no scheduler %s, so the virtual server cannot be created", v.Scheduler),
				Fix:     fmt.Sprintf("use another scheduler, or install the module ip_vs_%s: %s", v.Scheduler, kmod.InstallFix()),
			})
		}
	}
	return all, nil
}
