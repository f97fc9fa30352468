// Command bench-tracker measures how long connections fail after a tracked process exits on the active director. It exits
// with status 1 if a bound is missed.
//
// keepalived's vrrp_track_process receives process events only in a kernel's initial network namespace. The comparison
// therefore runs in a guest, and the host measures only the agent.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	onHost, inGuest = "host", "guest"
	// hostBound is the documented failover time between agents.
	hostBound = 100 * time.Millisecond
)

func main() { bench.Main("bench-tracker", run) }

func run(ctx context.Context) (status int, err error) {
	agent := flag.String("agent", filepath.Join("bin", "lvs-agent"), "the agent's program")
	runs := flag.Int("runs", 7, "failovers of each program; the median is reported")
	serves := flag.Bool("serve", false, "be the tracked process")
	parts := bench.PartsFlag("tracker", []string{onHost, inGuest}, []string{onHost, inGuest})
	flag.Parse()
	if *serves {
		return 0, serve(ctx)
	}
	wanted, err := parts.Wanted()
	if err != nil {
		return 0, err
	}
	if *runs < 1 {
		return 0, errors.New("-runs must be at least 1")
	}
	program, err := filepath.Abs(*agent)
	if err != nil {
		return 0, err
	}
	self, err := os.Executable()
	if err != nil {
		return 0, err
	}
	if slices.Contains(wanted, inGuest) && !lab.IsGuest() {
		if err := lab.FindStockKernel(); err != nil {
			return 0, err
		}
		status, err = lab.Guest{Stock: true}.Run(ctx, os.Stdout, slices.Concat([]string{self}, os.Args[1:], []string{"-parts", inGuest})...)

		// The part changes the initial network namespace, so it must not run on the host, even if it is named twice.
		wanted = slices.DeleteFunc(wanted, func(part string) bool { return part == inGuest })
	}
	here, failure := parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		return measure(ctx, r, setup{agent: program, self: self}, part, *runs)
	})
	return max(status, here), errors.Join(err, failure)
}

// measure alternates between the programs, so that load on the host affects both alike.
func measure(ctx context.Context, r *bench.Report, s setup, part string, runs int) (err error) {
	if s.dir, err = os.MkdirTemp("", "lvs-bench-tracker-"); err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.dir)) }()
	programs, where, bound := []string{bench.Agent}, "on the host", bench.Bound{Below: hostBound.Seconds()}
	if part == inGuest {
		programs, where, bound = append(programs, keepalived), "in an emulated guest", bench.Bound{Times: 0.2}
	}
	pairs, gaps := make([]*pair, len(programs)), make([]bench.Values, len(programs))
	for i, program := range programs {
		if pairs[i], err = s.newPair(ctx, program); err != nil {
			return fmt.Errorf("%s: %w", program, err)
		}
		defer func() { err = errors.Join(err, pairs[i].Close()) }()
		gaps[i].Program = program
	}
	for range runs {
		for i, p := range pairs {
			gap, err := p.failOver(ctx)
			if err != nil {
				return fmt.Errorf("%s: %w", programs[i], err)
			}
			gaps[i].Values = append(gaps[i].Values, gap.Seconds())
		}
	}
	r.Add("tracked process killed "+where+", adverts every 1s: outage", bench.Seconds, bound, gaps...)
	return nil
}
