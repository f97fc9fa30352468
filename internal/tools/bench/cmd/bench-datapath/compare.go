package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"runtime"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// counts has the instructions per unit of each workload.
type counts map[workload]float64

// periodicJobs is the key in counts for the instructions per second without traffic, while the connection table is large.
var periodicJobs = workload{unit: "periodic jobs per second"}

// compare reports what the directors add to the direct traffic. Only one pair exists at a time, so that no work of the
// agents is counted for ipvsadm.
func (o options) compare(ctx context.Context, r *bench.Report, s setup, direct counts) error {
	theirs, err := baseline(func() (counts, error) { return o.countAll(ctx, s, plain, vip()) })
	if err != nil {
		return fmt.Errorf("%s: %w", plain, err)
	}

	// Only some runs contain a garbage collection, so a median would omit its cost.
	mean := counts{}
	for run := range o.runs {
		ours, err := o.countAll(ctx, s, bench.Agent, vip())
		if err != nil {
			return fmt.Errorf("%s: %w", bench.Agent, err)
		}

		mean[periodicJobs] += ours[periodicJobs] / float64(o.runs)
		fmt.Printf("%s, ratios of run %d:", s, run+1)
		for _, w := range workloads {
			mean[w] += ours[w] / float64(o.runs)
			fmt.Printf(" %.2f", (ours[w]-direct[w])/(theirs[w]-direct[w]))
		}
		fmt.Println()
	}

	for _, w := range workloads {
		bound := bench.Bound{Times: w.maxRatio}
		if s.sourceNAT && s.syncs() {
			bound.Times = w.maxRatioWithCopies
		}
		r.Add(fmt.Sprintf("%s: %s", s, w.unit), bench.Number, bound, bench.Ours(mean[w]-direct[w]), bench.Peer(plain, theirs[w]-direct[w]))
	}
	r.Add(fmt.Sprintf("%s: %s", s, periodicJobs.unit), bench.Number, bench.Bound{Regression: bench.TimeRegression}, bench.Ours(mean[periodicJobs]))
	return nil
}

// baseline returns the median of several counts without the agent. They usually agree to about 1%, but a rare one is far
// higher, and would favor the agent even in a mean.
func baseline(count func() (counts, error)) (counts, error) {
	runs := map[workload][]float64{}
	for range bench.Runs {
		run, err := count()
		if err != nil {
			return nil, err
		}
		for w, instructions := range run {
			runs[w] = append(runs[w], instructions)
		}
	}

	medians := counts{}
	for w, values := range runs {
		medians[w] = bench.Values{Values: values}.Median()
	}
	return medians, nil
}

// countAll sends each workload to an address of a new pair.
func (o options) countAll(ctx context.Context, s setup, program string, to netip.Addr) (all counts, err error) {
	p, err := s.newPair(ctx, o, program)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, p.Close()) }()

	if err := p.warmUp(ctx, to); err != nil {
		return nil, err
	}

	all = counts{}
	for _, w := range workloads {
		small, err := o.count(ctx, p, w, w.small, to)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", w.unit, err)
		}
		large, err := o.count(ctx, p, w, w.large, to)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", w.unit, err)
		}

		all[w] = w.perUnit(small, large)
	}

	if program == bench.Agent {
		total, err := countFor(ctx, jobCycle, func() error { return nil })
		all[periodicJobs] = float64(total) / jobCycle.Seconds()
		return all, err
	}
	return all, nil
}

// perUnit returns the cost of a unit from the counts at both sizes, without what they have in common.
func (w workload) perUnit(small, large float64) float64 {
	return (large - small) / (w.large.units() - w.small.units())
}

// warmUp keeps one-time costs out of the counts, such as loading the kernel module for the first copy.
func (p *pair) warmUp(ctx context.Context, to netip.Addr) error {
	var open links
	defer open.closeAll()

	if err := p.Client.Do(func() error { return p.send(ctx, workload{staysOpen: true}, size{100, 1}, to, &open) }); err != nil {
		return err
	}
	return lab.Await(ctx, func() error { return p.checkCopies(len(open)) })
}

// count returns the instructions for one size of a workload.
func (o options) count(ctx context.Context, p *pair, w workload, n size, to netip.Addr) (_ float64, err error) {
	// IPVS alone has no periodic jobs to wait for.
	measure := countUntilIdle
	if p.program == bench.Agent {
		measure = p.jobs.countInGap
	}

	if o.profiles != "" && p.program == bench.Agent && n == w.large {
		stop, failure := profile(ctx, o.profiles, fmt.Sprintf("%s %s", p.setup, w.unit))
		if failure != nil {
			return 0, failure
		}
		defer func() { err = errors.Join(err, stop()) }()
	}

	var open links
	defer open.closeAll()
	runtime.GC()
	total, err := measure(ctx, func() error {
		return p.Client.Do(func() error { return p.send(ctx, w, n, to, &open) })
	})

	if err == nil && w.staysOpen {
		err = p.checkCopies(len(open))
	}
	return float64(total), err
}

// checkCopies is the control: the work that was counted has given the backup all that it should have, and nothing else.
func (p *pair) checkCopies(open int) error {
	// The kernel delays a sync message that is not full.
	delayed := 50
	if p.derived && p.program == bench.Agent {
		const recordSize = 36
		master, _ := ipvs.LoopbackDaemons()
		delayed = int(master.MaxLength) / recordSize
	}

	tables := map[string]bool{"ip_vs_conn": p.syncs()}
	if p.sourceNAT {
		tables["nf_conntrack"] = p.syncs() && p.program == bench.Agent
	}

	for file, wanted := range tables {
		var table []byte
		err := p.D2.Host.Do(func() (err error) {
			table, err = os.ReadFile("/proc/thread-self/net/" + file)
			return err
		})
		if err != nil {
			return err
		}

		copies := strings.Count(string(table), "ESTABLISHED")
		if complete := copies >= open-delayed; complete != wanted {
			return fmt.Errorf("the backup's %s has %d of %d connections", file, copies, open)
		}
	}
	return nil
}
