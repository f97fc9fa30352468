// Package soak injects random faults into a pair of directors, and checks invariants (rules) during and after the
// faults. The faults of a run form a schedule, which is one line of text that can be edited and replayed.
//
// Each fault is in a file fault_NAME.go, and each rule in a file rule_NAME.go.
package soak

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"strings"
	"sync"
	"time"
)

// Settings configures a run.
type Settings struct {
	Programs
	// Dir is an empty directory for everything that the run writes.
	Dir string
	// Output receives progress messages.
	Output io.Writer
	// Schedule lists the faults. If it is unset, faults are generated from Seed until Duration has passed.
	Schedule Schedule
	Seed     uint64
	Duration time.Duration
	// GoOn continues the run after a rule is violated.
	GoOn bool
}

// Finding is a rule violation.
type Finding struct {
	Rule, What string
}

// Report is the result of a run.
type Report struct {
	Schedule Schedule // the rounds that ran
	Findings []Finding
	Rounds   int
	Faults   map[string]int // how often each happened
	Recovery time.Duration  // the longest
	Largest  map[string]string
	Lost     time.Duration // total duration of host stalls
	// Logs holds each director's agent log after an unexpected violation.
	Logs map[string]string
}

// Faults of a round, and the time within which they begin.
const (
	mostFaults  = 7
	roundLength = 12 * time.Second
)

// round returns the steps of a round, counted from 0, and whether there is one.
func (s Settings) round(n int, began time.Time) ([]Step, bool) {
	if s.Schedule != nil {
		if n >= len(s.Schedule) {
			return nil, false
		}
		return s.Schedule[n], true
	}
	random := rand.New(rand.NewPCG(s.Seed, uint64(n)))
	return randomRound(random, 1+random.IntN(mostFaults)), n == 0 || time.Since(began) < s.Duration
}

// Run builds a site and injects the faults. Unless GoOn is set, it stops after the first round with an unexpected violation.
// It requires root and a kernel with IPVS. Violations are in the report: an error means that the run itself failed.
func Run(ctx context.Context, settings Settings) (report Report, err error) {
	began := time.Now()
	var output sync.Mutex
	progress := func(format string, arguments ...any) {
		output.Lock()
		defer output.Unlock()
		text := strings.ReplaceAll(strings.TrimSpace(fmt.Sprintf(format, arguments...)), "\n", "\n          ")
		_, _ = fmt.Fprintf(settings.Output, "%8.1fs %s\n", time.Since(began).Seconds(), text)
	}
	s, err := build(ctx, settings.Programs, settings.Dir, progress)
	if err != nil {
		return report, fmt.Errorf("build the site: %w", err)
	}
	defer func() { err = errors.Join(err, s.close()) }()
	report.Faults = map[string]int{}
	r := newChecker(s)
	defer r.report(&report)
	if r.awaitRecovery(ctx); len(r.found()) > 0 {
		return report, nil // before any fault
	}
	var background sync.WaitGroup
	writing, stop := context.WithCancel(ctx)
	defer background.Wait()
	defer stop()
	for i, name := range directors() {
		background.Go(func() { s.directors[name].run(writing, rand.New(rand.NewPCG(settings.Seed, uint64(i)))) })
	}
	background.Go(func() { r.watch(writing) })
	for n := 0; ctx.Err() == nil; n++ {
		steps, more := settings.round(n, began)
		if !more {
			break
		}
		progress("round %d: %s", n+1, Schedule{steps})
		report.Schedule, report.Rounds = append(report.Schedule, steps), n+1
		r.begin(steps)
		for _, step := range steps {
			report.Faults[step.Fault]++
		}
		r.runSteps(ctx, steps)
		took := r.awaitRecovery(ctx)
		report.Recovery = max(report.Recovery, took)
		progress("round %d: at rest after %s", n+1, took.Round(10*time.Millisecond))
		if len(r.found()) > 0 && !settings.GoOn {
			break
		}
	}
	return report, ctx.Err()
}

// runSteps runs all steps and waits for them to finish. A fault that cannot be cleared, such as an agent that does not
// restart, counts as a product failure.
func (r *checker) runSteps(ctx context.Context, steps []Step) {
	var all sync.WaitGroup
	s := r.site
	began := s.clock.Now()
	parts := map[[2]string]*sync.Mutex{} // held while a fault has the part of a host, which may take longer than planned
	for _, step := range steps {
		f := step.fault()
		part := [2]string{step.On, f.part}
		if parts[part] == nil {
			parts[part] = &sync.Mutex{}
		}
		free := parts[part]
		all.Go(func() {
			s.clock.Sleep(ctx, began+step.At-s.clock.Now())
			free.Lock()
			s.progress("%s", step)
			s.history.begin(step, f.effect)
			defer s.history.end(step)
			if err := f.begin(ctx, s, step.On); err != nil {
				r.addFinding("faults", fmt.Sprintf("%s: %v", step, err))
			}
			if f.end != nil {
				s.clock.Sleep(ctx, step.For)
				if err := f.end(ctx, s, step.On); err != nil {
					r.addFinding("faults", fmt.Sprintf("the end of %s: %v", step, err))
				}
			}
			free.Unlock()
			s.clock.Sleep(ctx, f.recovers)
		})
	}
	all.Wait()
}
