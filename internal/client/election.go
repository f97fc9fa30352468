package client

import (
	"context"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Election reads the director's part in the VRRP elections. With prompt, the director also reads that of its partners.
func (c *Client) Election(ctx context.Context, prompt bool) (e spec.Election, err error) {
	// It is urgent, because a backup takes over unless the response arrives in time.
	r := request{method: http.MethodGet, path: []string{"v1", "election"}, query: parameters{"prompt": flag(prompt)}.query(), urgent: true}
	err = c.call(ctx, "read the election", r, &e)
	return e, err
}
