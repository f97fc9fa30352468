package doctor

import (
	"context"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/detour"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func drainUnsupported() Cause {
	return Cause{
		Name:    "drain_unsupported",
		Symptom: "Advice: a planned move breaks connections despite `drain_timeout`, because a kernel module is not installed",
		Remedy:  "Install the modules `nft_fwd_netdev` and `tcp_diag`",
		Advises: true,
		find:    findDrainUnsupported,
	}
}

func findDrainUnsupported(_ context.Context, d *Director) (spec.Warnings, error) {
	for _, name := range slices.Sorted(maps.Keys(d.Desired.VRRPInstances)) {
		if v := d.Desired.VRRPInstances[name]; v.Drains() {
			return missingDrainModules(name), nil // one is enough, since the fix is the same
		}
	}
	return nil, nil
}

func missingDrainModules(instance string) (all spec.Warnings) {
	for _, module := range detour.MissingModules() {
		all = append(all, spec.Warning{
			Object:  spec.KindVRRPInstance.Named(instance),
			Message: "this kernel has no module " + module + ", so connections cannot drain in a planned move",
			Fix:     "install the module: " + kmod.InstallFix(),
		})
	}
	return all
}
