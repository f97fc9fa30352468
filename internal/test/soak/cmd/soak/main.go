// Command soak injects random faults into a pair of directors, in a guest kernel with IPVS, and checks invariants
// (rules). If a rule is violated, it searches for the shortest fault sequence that reproduces the failure.
//
//	make soak SOAK='-duration 1h'
//	make soak SOAK='-faults "0s d1 killed 2s; 1s rs1 dies 3s"'
package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"io"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/shrink"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/soak"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func main() { bench.Main("soak", run) }

// settings are the flags.
type settings struct {
	programs  soak.Programs
	schedule  soak.Schedule
	seed      uint64
	duration  time.Duration
	shrink    time.Duration
	keepGoing bool
	result    string
}

func run(ctx context.Context) (status int, err error) {
	s, err := readFlags()
	if err != nil {
		return 0, err
	}
	if s.result != "" {
		return 0, s.soakHere(ctx)
	}
	if err := lab.Installed(); err != nil {
		return 0, fmt.Errorf("a guest is wanted: %w", err)
	}
	report, err := s.soakInGuest(ctx, os.Stdout, s.schedule)
	if err != nil {
		return 0, err
	}
	summarize(os.Stdout, s, report)
	for name, log := range report.Logs {
		file := filepath.Join(filepath.Dir(s.programs.Agent), "soak-"+name+".log")
		if err := os.WriteFile(file, []byte(log), 0o600); err != nil {
			return 0, err
		}
		fmt.Println("the agent's log:", file)
	}
	switch {
	case len(report.Findings) == 0:
		return 0, nil
	case len(report.Schedule) == 0, s.keepGoing: // broken without any fault, or by many
		return bench.StatusMissed, nil
	}
	shortest := s.shortest(ctx, report)
	fmt.Printf("\nThe shortest list of faults that still fails:\n  make soak SOAK=\"-faults '%s'\"\n", shortest)
	return bench.StatusMissed, nil
}

func readFlags() (s settings, err error) {
	var schedule string
	flag.StringVar(&s.programs.Agent, "agent", filepath.Join("bin", "lvs-agent"), "the agent's `program`")
	flag.StringVar(&s.programs.Provider, "provider", filepath.Join("bin", "terraform-provider-lvs"),
		"the provider's `program`")
	flag.StringVar(&s.programs.Terraform, "terraform", "terraform", "Terraform's or OpenTofu's `program`")
	flag.StringVar(&schedule, "faults", "", "what happens, instead of what a seed says: `AT HOST FAULT [FOR]; …`, "+
		"with \"rest\" where everything has to be well again")
	flag.Uint64Var(&s.seed, "seed", 0, "what the faults are drawn from; 0 for another one each time")
	flag.DurationVar(&s.duration, "duration", 10*time.Minute, "how long faults happen")
	flag.DurationVar(&s.shrink, "shrink", 10*time.Minute, "how long to look for a shorter list of faults that "+
		"still fails")
	flag.BoolVar(&s.keepGoing, "go-on", false, "go on when a rule is broken, and look for no shorter list of faults")
	flag.StringVar(&s.result, "result", "", "run here, in this kernel, and write the report to this `file`")
	flag.Usage = func() {
		fmt.Fprintln(flag.CommandLine.Output(), "usage: soak [-seed N] [-duration 10m] [-faults LIST]")
		flag.PrintDefaults()
		fmt.Fprintf(flag.CommandLine.Output(), "\nFaults:\n%s\nRules:\n%s", soak.ListFaults(), soak.ListRules())
	}
	flag.Parse()
	if s.schedule, err = soak.Parse(schedule); err != nil {
		return s, fmt.Errorf("-faults: %w", err)
	}
	for s.seed == 0 {
		s.seed = rand.Uint64N(1_000_000)
	}
	for _, program := range []*string{&s.programs.Agent, &s.programs.Provider, &s.programs.Terraform} {
		path, err := exec.LookPath(*program)
		if err != nil {
			return s, err
		}
		if *program, err = filepath.Abs(path); err != nil {
			return s, err
		}
	}
	return s, nil
}

// soakHere runs in this kernel and writes the report to the file.
func (s settings) soakHere(ctx context.Context) (err error) {
	dir, err := os.MkdirTemp("", "lvs-soak-")
	if err != nil {
		return err
	}
	report, err := soak.Run(ctx, soak.Settings{
		Programs: s.programs, Dir: dir, Output: os.Stdout, Schedule: s.schedule, Seed: s.seed, Duration: s.duration,
		GoOn: s.keepGoing,
	})
	if err != nil {
		return err
	}
	text, err := json.Marshal(report)
	return errors.Join(err, os.WriteFile(s.result, text, 0o600), os.RemoveAll(dir))
}

// soakInGuest boots a guest and runs there: each run starts with a fresh kernel.
func (s settings) soakInGuest(ctx context.Context, output io.Writer,
	schedule soak.Schedule,
) (report soak.Report, err error) {
	dir, err := os.MkdirTemp("", "lvs-soak-")
	if err != nil {
		return report, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	self, err := os.Executable()
	if err != nil {
		return report, err
	}
	result := filepath.Join(dir, "report")
	status, err := lab.Guest{}.Run(ctx, output, self, "-result", result, "-agent", s.programs.Agent, "-provider",
		s.programs.Provider,
		"-terraform", s.programs.Terraform, "-faults", schedule.String(), "-seed", fmt.Sprint(s.seed), "-duration",
		s.duration.String(), fmt.Sprintf("-go-on=%t", s.keepGoing))
	if err == nil && status != 0 {
		err = fmt.Errorf("the run in the guest ended with exit status %d", status)
	}
	if err != nil {
		return report, err
	}
	text, err := os.ReadFile(result)
	if err != nil {
		return report, err
	}
	return report, json.Unmarshal(text, &report)
}

// shortest runs parts of a schedule until its time is over, and returns the shortest that broke the same rule.
func (s settings) shortest(ctx context.Context, report soak.Report) soak.Schedule {
	broken := report.Findings[0].Rule
	ctx, cancel := context.WithTimeout(ctx, s.shrink)
	defer cancel()
	return shrink.Rounds(report.Schedule, func(shorter soak.Schedule) (failed, stop bool) {
		var output bytes.Buffer
		again, err := s.soakInGuest(ctx, &output, shorter)
		for _, f := range again.Findings {
			failed = failed || f.Rule == broken
		}
		if ctx.Err() == nil {
			fmt.Printf("%s: %s\n", map[bool]string{true: "fails ", false: "passes"}[failed], shorter)
			if err != nil {
				fmt.Println(err)
			}
		}
		return failed, ctx.Err() != nil
	})
}
