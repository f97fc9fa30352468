// Command bench-nftables measures what a change of one source NAT service costs among 10 and among 1,000, on a kernel with
// IPVS and nftables. It exits with status 1 if the cost grows with their number.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/bench"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/fixture"
)

const few, many, changes = 10, 1000, 200

func main() { bench.Main("bench-nftables", run) }

func run(ctx context.Context) (int, error) {
	agent := flag.String("agent", filepath.Join("bin", "lvs-agent"), "the agent's program")
	parts := bench.PartsFlag("nftables", []string{"change"}, []string{"change"})
	flag.Parse()
	wanted, err := parts.Wanted()
	if err != nil {
		return 0, err
	}
	if !lab.HasRoot() || !lab.HasIPVS() {
		self, err := os.Executable()
		if err := errors.Join(err, lab.FindStockKernel()); err != nil {
			return 0, err
		}
		return lab.Guest{Stock: true}.Run(ctx, os.Stdout, append([]string{self}, os.Args[1:]...)...)
	}
	program, err := filepath.Abs(*agent)
	if err != nil {
		return 0, err
	}
	return parts.Measure(ctx, wanted, func(ctx context.Context, _ string, r *bench.Report) error { return measure(ctx, r, program) })
}

// measure alternates between two agents, so that load on the host affects both alike.
func measure(ctx context.Context, r *bench.Report, program string) (err error) {
	dir, err := os.MkdirTemp("", "lvs-bench-nftables-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	p, err := fixture.NewPair(ctx, fixture.Config{Binary: program, Dir: dir})
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, p.Close()) }()
	for d, services := range map[*director.Director]int{p.D1: few, p.D2: many} {
		if err := d.Start(ctx); err != nil {
			return err
		}
		for port := 1; port <= services; port++ {
			if err := put(ctx, d, port, 1); err != nil {
				return err
			}
		}
	}
	seconds := map[*director.Director][]float64{}
	for i := range changes {
		for _, d := range p.Directors {
			began := time.Now()
			if err := put(ctx, d, 1+i%few, 2+i/few); err != nil {
				return err
			}
			seconds[d] = append(seconds[d], time.Since(began).Seconds())
		}
	}
	among := func(d *director.Director) float64 { return bench.Ours(seconds[d]...).Median() }
	r.Add("Change the source NAT address of one of 10 services", bench.Seconds, bench.Bound{}, bench.Ours(among(p.D1)))
	r.Add("  one of 1,000", bench.Seconds, bench.Bound{}, bench.Ours(among(p.D2)))
	r.Add("  ratio", bench.Number, bench.Bound{Below: 1.5}, bench.Ours(among(p.D2)/among(p.D1)))
	return nil
}

// put writes the service on a port, with a source NAT address that ends in source.
func put(ctx context.Context, d *director.Director, port, source int) error {
	status, answer, err := d.Call(ctx, http.MethodPut, fmt.Sprintf("/v1/virtual-servers/s%d", port),
		fmt.Sprintf(`{"address":"192.0.2.100","port":%d,"forwarding_method":"nat","source_nat":{"address":"203.0.113.%d"}}`, port, source))
	if err == nil && status >= http.StatusMultipleChoices {
		err = fmt.Errorf("status %d: %s", status, answer)
	}
	return err
}
