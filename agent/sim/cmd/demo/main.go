// Command demo is `make demo` for a host that can run neither IPVS nor a guest kernel.
package main

import (
	"context"
	"os"

	"github.com/lvs-director/terraform-provider-lvs/agent/sim"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/demo"
)

func main() {
	demo.Main(func(ctx context.Context) (int, error) { return 0, sim.ShowDemo(ctx, os.Stdout) })
}
