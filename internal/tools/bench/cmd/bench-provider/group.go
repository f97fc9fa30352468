package main

import (
	"context"
	"fmt"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// measureGroup applies a group of very many real servers, plans it, changes one of them, and destroys it.
func measureGroup(ctx context.Context, c *cluster, r *bench.Report) error {
	servers := pool(c.pool)
	writeWorkspace := func(servers string) (workspace, error) {
		return c.workspace("lvs", c.providerBlock()+service+
			"resource \"lvs_real_server_group\" \"web\" {\n  virtual_server = lvs_virtual_server.web.name\n "+
			" servers = "+servers+"\n}\n")
	}
	var applied, planned, changed, destroyed costs
	var requests int64
	for range c.times {
		w, err := writeWorkspace(servers)
		if err != nil {
			return err
		}
		steps := []struct {
			do   func(context.Context) (cost, error)
			cost *costs
		}{
			{w.apply, &applied},
			{func(ctx context.Context) (cost, error) {
				c.requests()
				once, err := w.plan(ctx)
				requests = max(requests, c.requests())
				return once, err
			}, &planned},
			{func(ctx context.Context) (cost, error) {
				if _, err := writeWorkspace(strings.Replace(servers, "weight = 1", "weight = 2", 1)); err != nil {
					return cost{}, err
				}
				return w.apply(ctx)
			}, &changed},
			{w.destroy, &destroyed},
		}
		for _, step := range steps {
			c, err := step.do(ctx)
			if err != nil {
				return err
			}
			*step.cost = append(*step.cost, c)
		}
	}
	what := fmt.Sprintf("a group of %d on two directors", c.pool)
	add(r, what+": apply", applied, nil, bench.Bound{Below: 10}, bench.Bound{})
	add(r, what+": plan of no change", planned, nil, bench.Bound{Below: 5}, bench.Bound{})
	r.Add("  requests to the directors", bench.Number, bench.Bound{Below: maxRequests + 1}, bench.Ours(float64(requests)))
	add(r, what+": apply of one weight", changed, nil, bench.Bound{}, bench.Bound{})
	add(r, what+": destroy", destroyed, nil, bench.Bound{}, bench.Bound{})
	return nil
}
