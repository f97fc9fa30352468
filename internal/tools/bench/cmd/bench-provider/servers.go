package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// maxRequests is how many requests a plan may send to two directors, whatever the number of real servers.
const maxRequests = 4

// measureServers plans many real servers that need no change, and does the same with the empty provider.
func measureServers(ctx context.Context, c *cluster, r *bench.Report) error {
	const attributes = "\n  count          = %d\n  virtual_server = %s\n  address        = cidrhost(\"10.0.0.0/16\", " +
		"count.index + 1)\n  port           = 80\n}\n"
	ours, err := c.workspace("lvs", c.providerBlock()+service+"resource \"lvs_real_server\" \"web\" {"+
		fmt.Sprintf(attributes, c.servers, "lvs_virtual_server.web.name"))
	if err != nil {
		return err
	}
	empty, err := c.workspace("empty", "resource \"empty_real_server\" \"web\" {"+
		fmt.Sprintf(attributes, c.servers, `"web"`))
	if err != nil {
		return err
	}
	created, err := ours.run(ctx, "plan")
	if err != nil {
		return err
	}
	requests := c.requests()
	createdEmpty, err := empty.run(ctx, "plan")
	if err != nil {
		return err
	}
	applied, err := ours.apply(ctx)
	if err != nil {
		return err
	}
	appliedEmpty, err := empty.apply(ctx)
	if err != nil {
		return err
	}
	what := fmt.Sprintf("%d real servers on two directors", c.servers)
	add(r, what+": plan to create them", costs{created}, costs{createdEmpty}, bench.Bound{}, bench.Bound{})
	r.Add("  requests to the directors", bench.Number, bench.Bound{}, bench.Ours(float64(requests)))
	add(r, what+": apply", costs{applied}, costs{appliedEmpty}, bench.Bound{}, bench.Bound{})
	if err := c.comparePlans(ctx, r, what, ours, empty); err != nil {
		return err
	}
	_, err = ours.destroy(ctx)
	return err
}

// comparePlans measures plans without changes.
func (c *cluster) comparePlans(ctx context.Context, r *bench.Report, what string, ours, empty workspace) error {
	c.requests()
	var planned, peer costs
	var requests int64
	for range c.times { // alternate, so that host load affects both alike
		once, err := empty.plan(ctx)
		if err != nil {
			return err
		}
		peer = append(peer, once)
		if once, err = ours.plan(ctx); err != nil {
			return err
		}
		planned, requests = append(planned, once), max(requests, c.requests())
	}
	add(r, what+": plan of no change", planned, peer, bench.Bound{}, bench.Bound{Times: 1.3})
	r.Add("  requests to the directors", bench.Number, bench.Bound{Below: maxRequests + 1}, bench.Ours(float64(requests)))
	return nil
}

const service = `
resource "lvs_virtual_server" "web" {
  name              = "web"
  address           = "192.0.2.100"
  port              = 80
  forwarding_method = "dr"
}
`

// pool returns a map of real servers in HCL.
func pool(servers int) string {
	var text strings.Builder
	text.WriteString("{\n")
	for i := range servers {
		fmt.Fprintf(&text, "    \"10.%d.%d.%d:80\" = { weight = 1 }\n", i>>16, i>>8&255, i&255)
	}
	text.WriteString("  }")
	return text.String()
}
