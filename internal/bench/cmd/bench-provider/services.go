package main

import (
	"context"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/bench"
)

// servicesWithGroups has virtual servers with a group of ten real servers each. %[1]s is the provider's name.
const servicesWithGroups = `
resource "%[1]s_virtual_server" "web" {
  count             = %[2]d
  name              = "web${count.index}"
  address           = "192.0.2.100"
  port              = count.index + 1
  forwarding_method = "dr"
}
resource "%[1]s_real_server_group" "web" {
  count          = %[2]d
  virtual_server = %[1]s_virtual_server.web[count.index].name
  servers        = { for i in range(10) : "10.0.0.${i + 1}:${count.index + 1}" => { weight = 1 } }
}
`

// measureServices plans many virtual servers that need no change, and does the same with the empty provider.
func measureServices(ctx context.Context, c *cluster, r *bench.Report) error {
	ours, err := c.workspace("lvs", c.providerBlock()+fmt.Sprintf(servicesWithGroups, "lvs", c.services))
	if err != nil {
		return err
	}
	empty, err := c.workspace("empty", fmt.Sprintf(servicesWithGroups, "empty", c.services))
	if err != nil {
		return err
	}
	for _, w := range []workspace{ours, empty} {
		if _, err := w.apply(ctx); err != nil {
			return err
		}
	}
	return c.comparePlans(ctx, r, fmt.Sprintf("%d services with a group each", c.services), ours, empty)
}
