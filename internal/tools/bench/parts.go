package bench

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"strings"
	"time"
)

// Parts are the parts of a command, and which of them are wanted.
type Parts struct {
	command, list, reports, published string
	known                             []string
}

// PartsFlag adds the flags of all commands: -parts, and -reports for the directory that gets a file of each part. Those
// of usual are measured without the flag.
func PartsFlag(command string, known, usual []string) *Parts {
	p := &Parts{command: command, known: known, published: PublishedDir}
	flag.StringVar(&p.list, "parts", strings.Join(usual, ","), "what to measure: "+strings.Join(known, ", "))
	flag.StringVar(&p.reports, "reports", "bin/bench", "the directory that gets the figures of each part, as JSON")
	flag.BoolFunc("list", "print the names of the default parts' reports, and exit", func(string) error {
		for _, part := range usual {
			fmt.Println(command + "-" + part)
		}
		os.Exit(0)
		return nil
	})
	return p
}

// Wanted returns the parts to measure. The error names an unknown one.
func (p *Parts) Wanted() ([]string, error) { return ParseParts(p.list, p.known) }

// Measure runs the parts in order, and prints and saves each report. A part that fails does not stop the others.
func (p *Parts) Measure(ctx context.Context, parts []string,
	measure func(ctx context.Context, part string, r *Report) error,
) (status int, err error) {
	for _, part := range parts {
		if ctx.Err() != nil {
			return status, errors.Join(err, context.Cause(ctx))
		}
		r := &Report{Part: p.command + "-" + part, Flags: workloadFlags(), At: time.Now().UTC().Truncate(time.Second)}
		failure := measure(ctx, part, r)
		if failure == nil {
			failure = p.save(ctx, r)
		}
		if failure != nil {
			err = errors.Join(err, fmt.Errorf("%s: %w", part, failure))
		} else if r.missed() {
			status = StatusMissed
		}
	}
	return status, err
}

// save adds the environment and the regression bounds to a report, prints it and writes its file.
func (p *Parts) save(ctx context.Context, r *Report) error {
	r.Machine = ThisMachine()
	if agent := flag.Lookup("agent"); agent != nil {
		output, err := exec.CommandContext(ctx, agent.Value.String(), "--version").Output()
		if words := strings.Fields(string(output)); err == nil && len(words) > 0 {
			r.Machine.Versions[Agent] = words[len(words)-1]
		}
	}
	published, err := ReadReports(p.published)
	r.boundRegressions(published[r.Part])
	return errors.Join(err, r.Print(os.Stdout), p.record(*r))
}

// record adds a run to the part's file.
func (p *Parts) record(r Report) error {
	saved, _ := ReadReports(p.reports) // a damaged report is replaced
	r = Merge(r, saved[r.Part])
	return r.Write(p.reports)
}

// workloadFlags returns the flags on the command line, except for those that only select parts and paths.
func workloadFlags() (set []string) {
	flag.Visit(func(f *flag.Flag) {
		if !slices.Contains([]string{"parts", "reports", "inside", "agent", "bin", "package", "terraform"}, f.Name) {
			set = append(set, "-"+f.Name+"="+f.Value.String())
		}
	})
	return set
}
