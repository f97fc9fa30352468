package main

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// measureClients times whole writes, each of which carries and stores the entire list. BenchmarkChangeOneNetwork in
// agent/balance/ruleset/wiretest times only the kernel's part.
func measureClients(ctx context.Context, r *bench.Report, p *fixture.Pair) error {
	const writes = 15
	for i, size := range []int{few, spec.MaxAllowedNetworks} {
		c, err := start(ctx, p, p.Directors[i], 0)
		if err != nil {
			return err
		}
		var unchanged strings.Builder
		for n := range size - 1 {
			fmt.Fprintf(&unchanged, `"10.%d.%d.0/24",`, n>>8, n&255)
		}
		var seconds []float64
		for n := range 1 + writes {
			body := fmt.Sprintf(`{"address":"192.0.2.100","port":80,"forwarding_method":"dr","clients":{"allow":[%s"172.16.%d.0/24"]}}`, &unchanged, n)
			began := time.Now()
			if err := c.putService(ctx, 80, body); err != nil {
				return err
			}
			seconds = append(seconds, time.Since(began).Seconds())
		}
		r.Add(fmt.Sprintf("Change one of %d allowed networks", size), bench.Seconds, bench.Bound{}, bench.Ours(bench.Ours(seconds[1:]...).Median()))
	}
	return nil
}
