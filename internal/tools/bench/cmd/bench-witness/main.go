// Command bench-witness measures what the witness costs: the CPU time of both agents while nothing changes, and the time of
// a correct verified write. A second pair with witness = false runs at the same time. It exits with status 1 if a bound is missed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"path/filepath"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	withoutWitness = "witness = false"
	writes         = 10
	// settle outlasts the comparisons that follow an election.
	settle = 10 * time.Second
)

// workloads are the parts. Those without virtual servers need no IPVS, so they can run outside a guest.
var workloads = map[string]workload{
	"port": {endpoints: 1}, "ports": {endpoints: 64},
	"service": {endpoints: 1, balanced: true}, "services": {endpoints: 1000, balanced: true},
}

func main() { bench.Main("bench-witness", run) }

func run(ctx context.Context) (status int, err error) {
	agent := flag.String("agent", filepath.Join("bin", "lvs-agent"), "the agent's program")
	duration := flag.Duration("duration", time.Minute, "how long the CPU time is measured")
	names := []string{"port", "ports", "service", "services"}
	parts := bench.PartsFlag("witness", names, names)
	flag.Parse()
	wanted, err := parts.Wanted()
	if err != nil {
		return 0, err
	}
	if !lab.HasRoot() || !lab.HasIPVS() && slices.ContainsFunc(wanted, func(part string) bool { return workloads[part].balanced }) {
		return bench.InGuest(ctx)
	}
	program, err := filepath.Abs(*agent)
	if err != nil {
		return 0, err
	}
	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) (err error) {
		var pairs [2]*pair
		for i, options := range []string{"", withoutWitness} {
			if pairs[i], err = newPair(ctx, program, options, workloads[part]); err != nil {
				return err
			}
			defer func() { err = errors.Join(err, pairs[i].close()) }()
		}
		return measure(ctx, r, pairs[0], pairs[1], *duration)
	})
}

func measure(ctx context.Context, r *bench.Report, on, off *pair, duration time.Duration) error {
	time.Sleep(settle)
	before, err := on.handshakes(ctx)
	if err != nil {
		return err
	}
	cpuOn, cpuOff := on.cpu(), off.cpu()
	time.Sleep(duration)
	cpuOn, cpuOff = on.cpu()-cpuOn, off.cpu()-cpuOff
	after, err := on.handshakes(ctx)
	if err != nil {
		return err
	}
	r.Add(fmt.Sprintf("%s: CPU of both agents", on.workload), bench.Core, bench.Bound{},
		bench.Ours(cpuOn.Seconds()/duration.Seconds()), bench.Peer(withoutWitness, cpuOff.Seconds()/duration.Seconds()))
	r.Add("  answered handshakes", bench.PerSecond, bench.Bound{AtLeast: 0.2}, bench.Ours((after-before)/duration.Seconds()))

	var seconds [2][]float64
	for n := range writes {
		for i, p := range []*pair{on, off} {
			time.Sleep(time.Second / 4)
			began := time.Now()
			if err := p.putInstance(ctx, p.D1, 1+n); err != nil {
				return err
			}
			seconds[i] = append(seconds[i], time.Since(began).Seconds())
		}
	}
	with, without := bench.Ours(seconds[0]...), bench.Peer(withoutWitness, seconds[1]...)
	r.Add("  verified write that may affect every endpoint", bench.Seconds, bench.Bound{}, with, without)
	r.Add("  time that the witness adds", bench.Seconds, bench.Bound{Below: 1}, bench.Ours(max(0, with.Median()-without.Median())))
	return nil
}
