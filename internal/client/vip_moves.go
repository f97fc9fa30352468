package client

import (
	"context"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// VIPMoves returns the VIPs that an apply moves between objects. plan may be "".
func (c *Client) VIPMoves(ctx context.Context, origin Origin, plan string) ([]spec.VIPMove, error) {
	r := request{method: http.MethodGet, path: []string{"v1", "vip-moves"}, header: origin.header(parameters{"Terraform-Plan": plan})}
	var response spec.VIPMoves
	err := c.call(ctx, "read the planned VIP moves", r, &response)
	return response.Moves, err
}
