package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/shrink"
)

// campaign runs sequences side by side and adds up their reports.
type campaign struct {
	settings
	output io.Writer // safe for concurrent use

	mu                         sync.Mutex
	ran                        []edit.Step
	reports, changes, requests int
	failures                   []failure
}

// failure is a sequence whose last step violates a rule.
type failure struct {
	sequence edit.Sequence
	rule     string
}

// errViolation stops the other guests.
var errViolation = errors.New("a rule was violated")

func (c *campaign) run(ctx context.Context) error {
	if c.seed != 0 {
		fmt.Fprintf(c.output, "seed %d\n", c.seed)
	}
	defer c.summarize(time.Now())
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	var guests sync.WaitGroup
	slots := make(chan struct{}, c.guests)
	for _, sequence := range c.sequences {
		slots <- struct{}{}
		guests.Go(func() {
			if err := c.runSequence(ctx, sequence); err != nil {
				stop(err)
			}
			<-slots
		})
	}
	guests.Wait()
	if err := context.Cause(ctx); !errors.Is(err, errViolation) {
		return err
	}
	return nil
}

// runSequence runs a sequence. With keepGoing, a new guest takes over the steps that a broken site did not reach.
func (c *campaign) runSequence(ctx context.Context, s edit.Sequence) error {
	for len(s.Steps) > 0 && ctx.Err() == nil {
		report, err := runInGuest(ctx, c.output, c.job(s))
		if err != nil {
			return err
		}
		if err := c.record(s, report); err != nil {
			return err
		}
		if len(report.Violations) > 0 && !c.keepGoing {
			return errViolation
		}
		s.Steps = s.Steps[report.Next:]
	}
	return nil
}

func (c *campaign) record(s edit.Sequence, report guestReport) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reports++
	c.ran = append(c.ran, report.Ran...)
	c.changes += report.Changes
	c.requests += report.Requests
	log := filepath.Join(c.logs, fmt.Sprintf("%d.log", c.reports))
	for _, v := range report.Violations {
		c.failures = append(c.failures, failure{edit.Sequence{Layout: s.Layout, Steps: s.Steps[:v.Step+1]}, v.Rule})
	}
	for _, v := range report.Known {
		fmt.Fprintf(c.output, "known failure of %q, for lack of %s: %s\n", v.Rule, v.Missing, v.Detail)
	}
	if len(report.Violations) > 0 {
		fmt.Fprintf(c.output, "the failed sequence of %s and its logs are in %s\n", s.Layout, log)
	}
	return os.WriteFile(log, []byte(replayCommand(s)+"\n"+report.Log), 0o600)
}

func (c *campaign) summarize(start time.Time) {
	var pairs, events int
	for _, step := range c.ran {
		pairs += len(step.Edits) / 2
		if step.Event != "" || len(step.Faults) > 0 {
			events++
		}
	}
	if c.seed != 0 {
		fmt.Fprintf(c.output, "seed %d: ", c.seed)
	}
	fmt.Fprintf(c.output, "%d edits (%d pairs, %d with events), %d applies under traffic, %d requests, %d violations in %s\n",
		len(c.ran), pairs, events, c.changes, c.requests, len(c.failures), time.Since(start).Round(time.Second))
}

// shortest returns the shortest sequence that it finds, within the time limit, to violate the same rule.
func (c *campaign) shortest(ctx context.Context, f failure) edit.Sequence {
	ctx, cancel := context.WithTimeout(ctx, c.shrink)
	defer cancel()
	return shrink.Sequence(f.sequence, func(s edit.Sequence) (failed, stop bool) {
		if ctx.Err() != nil {
			return false, true
		}
		fmt.Fprintln(c.output, "trying", s)
		report, err := runInGuest(ctx, io.Discard, c.job(s))
		if err != nil {
			fmt.Fprintln(c.output, err)
		}
		return slices.ContainsFunc(report.Violations, func(v model.Violation) bool { return v.Rule == f.rule }), false
	})
}

func replayCommand(s edit.Sequence) string { return fmt.Sprintf(`make model MODEL="-replay '%s'"`, s) }
