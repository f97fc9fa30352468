//go:build memoryipvs

package host

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// openIPVS returns fakes in memory, for measurements of everything else on a kernel without IPVS.
func openIPVS() kernelIPVS {
	return kernelIPVS{
		table: ipvs.NewFake(), settings: ipvs.NewFakeSettings(), inMemory: true,
		modules: func() (ipvs.Modules, error) { return nil, nil }, close: func() error { return nil },
	}
}
