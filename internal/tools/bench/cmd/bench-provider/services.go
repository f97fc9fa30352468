package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// servicesWithGroups returns virtual servers with a group of ten real servers each. They do not use count, because
// Terraform's own time for references to it grows quadratically.
func servicesWithGroups(provider string, services int) string {
	var text strings.Builder
	for port := 1; port <= services; port++ {
		fmt.Fprintf(&text, `
resource "%[1]s_virtual_server" "web%[2]d" {
  name              = "web%[2]d"
  address           = "192.0.2.100"
  port              = %[2]d
  forwarding_method = "dr"
}
resource "%[1]s_real_server_group" "web%[2]d" {
  virtual_server = %[1]s_virtual_server.web%[2]d.name
  servers        = { for i in range(10) : "10.0.0.${i + 1}:%[2]d" => { weight = 1 } }
}
`, provider, port)
	}
	return text.String()
}

// measureServices plans many virtual servers that need no change, and does the same with the empty provider.
func measureServices(ctx context.Context, c *cluster, r *bench.Report) error {
	ours, err := c.workspace("lvs", c.providerBlock()+servicesWithGroups("lvs", c.services))
	if err != nil {
		return err
	}
	empty, err := c.workspace("empty", servicesWithGroups("empty", c.services))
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
