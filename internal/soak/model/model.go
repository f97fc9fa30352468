// Package model runs a sequence of edits with real Terraform against real directors, while a client sends traffic through
// IPVS, and checks that no apply stops a working service.
//
// It judges traffic around applies. It does not judge the traffic that is lost while a director stops, starts or catches
// up, or what the directors' status reports about it.
package model

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
)

// Programs holds the absolute paths of the binaries under test.
type Programs struct{ Agent, Provider, Terraform string }

// Violation is a broken rule.
type Violation struct {
	// Step is the index of the step in its sequence.
	Step         int
	Rule, Detail string
}

// Report is the result of a sequence.
type Report struct {
	// Ran lists the steps that ran, without those that did not apply to the configuration.
	Ran []edit.Step
	// Next is the index of the first step that was not reached.
	Next int
	// Changes counts the judged changes, and Requests the client's requests during them.
	Changes, Requests int
	Violations        []Violation
	// Log has every configuration, Terraform's output and the agents' logs.
	Log string
}

// Job is a sequence and how to run it.
type Job struct {
	Programs Programs
	Sequence edit.Sequence
	// KeepGoing continues after a violation as long as the directors hold a known configuration.
	KeepGoing bool
	// Unverified turns the provider's verify_changes off.
	Unverified bool
}

// errDiverged ends a sequence after a violation that leaves the site in an unknown state.
var errDiverged = errors.New("the site does not hold the configuration")

// runner holds the state of a running job.
type runner struct {
	site      *site
	terraform *terraform
	dialer    dialer
	report    Report
	log       strings.Builder
}

// Run runs the job and prints a line for each step. It needs a new guest, which it does not clean up. An error means that
// the test itself failed.
func (j Job) Run(ctx context.Context, progress io.Writer) (_ Report, err error) {
	if !lab.IsGuest() {
		return Report{}, errors.New("the model-based test runs only in a guest")
	}
	r, layout := &runner{}, j.Sequence.Layout
	if r.site, err = newSite(ctx, j.Programs.Agent, layout.Topology); err != nil {
		return Report{}, err
	}
	if r.terraform, err = newTerraform(r.site, j.Programs, layout.Parallelism); err != nil {
		return Report{}, err
	}
	if j.Unverified {
		r.terraform.Setenv("LVS_VERIFY_CHANGES", "false")
	}
	if r.dialer, err = newDialer(ctx, r.site.Client); err != nil {
		return Report{}, err
	}
	if err := r.restore(ctx, "first apply", layout.Initial()); err != nil {
		return Report{}, fmt.Errorf("first apply: %w: %v", err, r.report.Violations)
	}
	if err := r.runSteps(ctx, j, progress); err != nil && !errors.Is(err, errDiverged) {
		return Report{}, err
	}
	for _, d := range r.site.directors {
		r.logf("log of %s\n%s", d.name, d.Log())
	}
	r.report.Log = r.log.String()
	return r.report, nil
}

func (r *runner) runSteps(ctx context.Context, j Job, progress io.Writer) error {
	current := j.Sequence.Layout.Initial()
	for i, step := range j.Sequence.Steps {
		r.report.Next = i + 1
		t, ok := step.From(current)
		if !ok {
			continue
		}
		r.logf("step %s", step)
		start, known := time.Now(), len(r.report.Violations)
		err := r.runStep(ctx, step, current, t)
		current, r.report.Ran = t.Final, append(r.report.Ran, step)
		printOutcome(progress, fmt.Sprintf("%5.1fs %-7s %s: %s", time.Since(start).Seconds(), t.Class, j.Sequence.Layout, step),
			r.report.Violations[known:])
		if err != nil || len(r.report.Violations) > 0 && !j.KeepGoing {
			return err
		}
	}
	known := len(r.report.Violations)
	err := r.expectEmptyPlan(ctx, current)
	printOutcome(progress, "end of "+j.Sequence.Layout.String(), r.report.Violations[known:])
	return err
}

// printOutcome prints with a single write, because guests share the output.
func printOutcome(w io.Writer, subject string, violations []Violation) {
	verdict := "ok  "
	for _, v := range violations {
		verdict = "FAIL"
		subject += fmt.Sprintf("\n     violates %q: %s", v.Rule, v.Detail)
	}
	fmt.Fprintln(w, verdict, subject)
}

// expectEmptyPlan has the provider compare every attribute on every director with the configuration.
func (r *runner) expectEmptyPlan(ctx context.Context, c edit.Config) error {
	if err := r.terraform.write(c); err != nil {
		return err
	}
	changes, plan, err := r.terraform.HasChanges(ctx)
	o := observation{class: edit.Right, apply: result{plan, err}}
	if changes {
		o.difference = errors.New("the plan is not empty")
	}
	return r.judge("last plan", o)
}

// judge records the rules that an observation violates.
func (r *runner) judge(phase string, o observation) error {
	r.logf("output of the %s\n%s%s", phase, o.plan, o.apply.output)
	for _, rule := range rules {
		if err := rule.check(o); err != nil {
			r.logf("violation of %q: %v", rule.name, err)
			r.report.Violations = append(r.report.Violations, Violation{r.report.Next - 1, rule.name, phase + ": " + err.Error()})
		}
	}
	if o.difference != nil || rightEditsSucceed(o) != nil {
		return errDiverged
	}
	return nil
}

func (r *runner) logf(format string, arguments ...any) {
	fmt.Fprintf(&r.log, "=== %s %s\n", time.Now().Format("15:04:05.000"), fmt.Sprintf(format, arguments...))
}
