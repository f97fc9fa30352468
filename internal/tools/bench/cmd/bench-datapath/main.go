// Command bench-datapath compares what forwarding costs a pair of directors with the agent, and with IPVS set up by
// ipvsadm. It exits with status 1 if a bound is missed.
//
// The differences are smaller than the noise of a shared host, so it counts instructions in an emulated guest with one
// CPU. The count covers kernel and user space of both directors. The same traffic sent straight to the server is
// subtracted, which removes the client and the server.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	directRouting, sourceNAT = "dr", "snat"
	plain                    = "ipvsadm"
	// bound is the ratio that indicates a regression.
	bound = 1.5
)

func main() { bench.Main("bench-datapath", run) }

func run(ctx context.Context) (status int, err error) {
	agent := flag.String("agent", filepath.Join("bin", "lvs-agent"), "the agent's program")
	runs := flag.Int("runs", 5, "rounds of each workload; the median is reported")
	parts := bench.PartsFlag("datapath", []string{directRouting, sourceNAT}, []string{directRouting, sourceNAT})
	flag.Parse()
	wanted, err := parts.Wanted()
	if err != nil {
		return 0, err
	}
	if *runs < 1 || *runs > 10 { // more would reuse client ports
		return 0, errors.New("-runs must be from 1 to 10")
	}
	if !lab.IsGuest() {
		self, err := os.Executable()
		if err := errors.Join(err, lab.FindStockKernel()); err != nil {
			return 0, err
		}
		return lab.Guest{Stock: true, CountInstructions: true}.Run(ctx, os.Stdout, append([]string{self}, os.Args[1:]...)...)
	}
	s := setup{}
	if s.agent, err = filepath.Abs(*agent); err != nil {
		return 0, err
	}
	if s.dir, err = os.MkdirTemp("", "lvs-bench-datapath-"); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.dir)) }()
	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		s.method = part
		for _, s.sync = range []bool{false, true} {
			if err := measure(ctx, r, s, *runs); err != nil {
				return fmt.Errorf("%s: %w", s, err)
			}
		}
		return nil
	})
}

func measure(ctx context.Context, r *bench.Report, s setup, runs int) (err error) {
	programs := []string{bench.Agent, plain}
	pairs := make([]*pair, len(programs))
	for i, program := range programs {
		if pairs[i], err = s.newPair(ctx, program); err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
		defer func() { err = errors.Join(err, pairs[i].Close()) }()
	}
	for _, w := range workloads() {
		counts := []bench.Values{bench.Ours(), bench.Peer(plain)}
		for range runs {
			for i, p := range pairs {
				count, err := p.count(ctx, w)
				if err != nil {
					return fmt.Errorf("%s, %s: %w", programs[i], w.unit, err)
				}
				counts[i].Values = append(counts[i].Values, count)
			}
		}
		limit := bench.Bound{Times: bound}
		if s.method == sourceNAT && s.sync && w.connections > 1 {
			limit = bench.Bound{} // only the agent copies conntrack entries, without which a failover breaks these connections
		}
		r.Add(fmt.Sprintf("%s: instructions per %s", s, w.unit), bench.Number, limit, counts...)
	}
	return errors.Join(pairs[0].checkSync(ctx), pairs[1].checkSync(ctx))
}
