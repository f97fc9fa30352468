package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// stagger is the least time between the starts of two trials. Building many sites at once would disturb the running ones.
const stagger = 2 * time.Second

// table measures rows, each trial on a network of its own.
type table struct {
	rows              string
	runs, concurrency int
}

func (t table) measure(ctx context.Context, s setup, r *bench.Report) error {
	names, err := bench.ParseParts(t.rows, rowNames())
	if err != nil {
		return err
	}
	if t.runs < 1 || t.concurrency < 1 {
		return errors.New("-runs and -concurrency must be at least 1")
	}
	if err := lab.GoFirst(); err != nil {
		return err
	}

	var trials []*trial
	for _, w := range rows {
		if slices.Contains(names, w.name) {
			trials = append(trials, t.trialsOf(w)...)
		}
	}
	if err := t.runAll(ctx, s, trials); err != nil {
		return err
	}

	for ofRow := range slices.Chunk(trials, t.runs*len(programs)) {
		report(r, ofRow)
	}

	var stalls []time.Duration
	for _, done := range trials {
		stalls = append(stalls, done.stall)
	}
	r.Add("all trials: longest stall of the observer", bench.Seconds, bench.Bound{}, bench.Ours(bench.In(stalls...)...))
	return nil
}

// trialsOf alternates between the programs, so that load affects both alike, and spreads the faults over the interval.
func (t table) trialsOf(w row) (trials []*trial) {
	for run := range t.runs {
		for _, p := range programs {
			trials = append(trials, &trial{row: w, program: p, phase: interval * time.Duration(2*run+1) / time.Duration(2*t.runs)})
		}
	}
	return trials
}

func (t table) runAll(ctx context.Context, s setup, trials []*trial) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(t.concurrency)

	for _, next := range schedule(trials) {
		if err := sleep(ctx, stagger); err != nil {
			return cmp.Or(group.Wait(), err)
		}
		group.Go(func() error {
			if err := next.run(ctx, s); err != nil {
				return fmt.Errorf("%s with %s: %w", next.row.name, next.program, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// schedule spreads the trials of neighboring rows over the run, because those with databases need the most CPU. The
// programs' trials stay together.
func schedule(trials []*trial) []*trial {
	var rounds [7][]*trial
	for i, t := range trials {
		round := i / len(programs) % len(rounds)
		rounds[round] = append(rounds[round], t)
	}
	return slices.Concat(rounds[:]...)
}

// report adds the lines for the trials of one row.
func report(r *bench.Report, trials []*trial) {
	w := trials[0].row

	prefix := w.scenario + ": "
	for _, m := range w.metrics {
		values := map[program][]float64{}
		for _, t := range trials {
			values[t.program] = append(values[t.program], m.of(t))
		}
		r.Add(prefix+m.name, m.unit, m.bound, bench.Ours(values[agent{}]...), bench.Peer(keepalived{}.String(), values[keepalived{}]...))
		prefix = "  "
	}

	// This is a sum, because a median would hide a single wrong outcome.
	wrong := 0.0
	for _, t := range trials {
		if t.wrong != nil {
			fmt.Fprintf(os.Stderr, "%s: %v\n", w.name, t.wrong)
			wrong++
		}
	}
	r.Add("  trials with a wrong server or status", bench.Number, bench.Bound{Below: 1}, bench.Ours(wrong))
}
