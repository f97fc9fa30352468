// Package model is the oracle of the randomized tests. It runs a sequence of edits and faults on a Site while a client
// sends traffic, and checks the rules in rules.go. Real kernels and the simulation are two such sites.
package model

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// Violation is a broken rule.
type Violation struct {
	// Step is the index of the step in its sequence.
	Step         int
	Rule, Detail string
	// Missing names the mechanism that the product lacks, if this is a known failure.
	Missing string
}

// Report is the result of a sequence.
type Report struct {
	// Ran lists the steps that ran, without those that did not apply to the configuration.
	Ran []edit.Step
	// Correct counts the correct edits among them that had no fault or event. A rollback of one is a violation.
	Correct int
	// Next is the index of the first step that was not reached.
	Next int
	// Changes counts the judged changes, and Requests the client's requests during them.
	Changes, Requests int
	// Known has the violations that known.go lists, and Violations all others.
	Violations, Known []Violation
}

// outages counts the violations after which the service may be down.
func (r Report) outages() (n int) {
	for _, v := range slices.Concat(r.Violations, r.Known) {
		if v.Rule != rulePortReuse {
			n++
		}
	}
	return n
}

// Job is a sequence and how to run it.
type Job struct {
	Sequence edit.Sequence
	// KeepGoing continues after a violation as long as the directors hold a known configuration.
	KeepGoing bool
	// Unverified turns the provider's verify_changes off.
	Unverified bool
}

// errDiverged aborts a sequence after a violation that leaves the site in an unknown state.
var errDiverged = errors.New("the site does not hold the configuration")

// runner holds the state of a running job.
type runner struct {
	site      Site
	topology  edit.Topology
	directors []*node
	terraform Terraform
	ports     atomic.Uint32
	// primary is the index of the director with the true primary database.
	primary int
	situation
	report Report
	log    io.Writer
}

// Run runs the job on a new site. It prints a line for each step to progress, and every configuration and output to log,
// which must be safe for concurrent use. An error means that the test itself failed.
func (j Job) Run(ctx context.Context, site Site, progress, log io.Writer) (_ Report, err error) {
	layout := j.Sequence.Layout
	r := &runner{site: site, topology: layout.Topology, log: log}
	for i, d := range site.Directors() {
		r.directors = append(r.directors, &node{Director: d, name: layout.Topology.Directors()[i]})
	}
	if r.terraform, err = site.Terraform(Admin); err != nil {
		return Report{}, err
	}
	if j.Unverified {
		r.terraform.Setenv("LVS_VERIFY_CHANGES", "false")
	}
	if err := r.restore(ctx, "first apply", layout.Initial()); err != nil {
		return Report{}, fmt.Errorf("first apply: %w: %v", err, r.report.Violations)
	}
	if err := r.runSteps(ctx, j, progress); err != nil && !errors.Is(err, errDiverged) {
		return Report{}, err
	}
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
		r.situation = situation{step: step, transition: t, foreignPlan: r.foreignPlan || step.Has(edit.ReaderPlans)}
		start, known := time.Now(), len(r.report.Violations)
		err := r.runStep(ctx, step, current, t)
		current, r.report.Ran = t.Final, append(r.report.Ran, step)
		if t.Class == edit.Right && len(step.Edits) > 0 && len(step.Faults) == 0 && step.Event == "" {
			r.report.Correct++
		}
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
	if err := r.terraform.Write(c.HCL()); err != nil {
		return err
	}
	changes, plan := r.terraform.HasChanges(ctx)
	o := observation{class: edit.Right, apply: plan}
	if changes {
		o.difference = errors.New("the plan is not empty")
	}
	return r.judge("last plan", o)
}

// judge records the rules that an observation violates.
func (r *runner) judge(phase string, o observation) error {
	r.logf("output of the %s\n%s%s", phase, o.plan, o.apply.Output)
	r.output += o.plan + o.apply.Output
	for _, v := range r.violations(phase, o) {
		r.logf("violation of %q: %s", v.Rule, v.Detail)
		v.Step = r.report.Next - 1
		if v.Missing != "" {
			r.report.Known = append(r.report.Known, v)
		} else {
			r.report.Violations = append(r.report.Violations, v)
		}
	}
	if o.difference != nil || rightEditsSucceed(o) != nil {
		return errDiverged
	}
	return nil
}

func (r *runner) logf(format string, arguments ...any) {
	fmt.Fprintf(r.log, "=== %s %s\n", time.Now().Format("15:04:05.000"), fmt.Sprintf(format, arguments...))
}
