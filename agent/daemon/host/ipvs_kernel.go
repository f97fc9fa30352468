//go:build !memoryipvs

package host

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// openIPVS opens this kernel's IPVS.
func openIPVS() kernelIPVS {
	kernel := ipvs.NewKernel(ipvs.KernelConfig{})
	var modules ipvs.LocalModules
	return kernelIPVS{table: kernel, settings: kernel, modules: modules.Read, close: kernel.Close}
}
