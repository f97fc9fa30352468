// Command matrix runs the rows of package matrix in guest kernels with IPVS, and prints each verdict.
//
//	make matrix MATRIX='-seed 7'
//	make matrix MATRIX='-agent /usr/bin/lvs-agent udp-beside-mh nat,ipv6,lasting,failover'
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func main() { bench.Main("matrix", run) }

// settings are the flags and arguments.
type settings struct {
	agent, logs string
	rows        []matrix.Row
	// seed is 0 if the arguments name the rows.
	seed uint64
	// jobs and emulatedJobs are how many rows run concurrently on each kind of kernel.
	jobs, emulatedJobs int
	lists, isInGuest   bool
}

func run(ctx context.Context) (status int, err error) {
	s, err := readFlags()
	switch {
	case err != nil:
		return 0, err
	case s.isInGuest:
		return 0, s.runHere(ctx)
	case s.lists:
		for _, r := range s.rows {
			fmt.Println(r)
		}
		return 0, nil
	}

	if s.seed != 0 {
		fmt.Printf("seed %d: %d rows\n", s.seed, len(s.rows))
	}
	start, counts := time.Now(), map[matrix.Verdict]int{}
	err = s.runInGuests(ctx, func(r matrix.Result) {
		counts[r.Verdict()]++
		fmt.Println(r)
	})

	fmt.Printf("\n%d rows in %s: %d passed, %d known, %d failed, %d not judged. The logs are in %s.\n", len(s.rows),
		time.Since(start).Round(time.Second), counts[matrix.Passed], counts[matrix.Known], counts[matrix.Failed], counts[matrix.NotJudged], s.logs)
	switch {
	case counts[matrix.NotJudged] > 0:
		return bench.StatusFailed, err
	case counts[matrix.Failed] > 0:
		return bench.StatusMissed, err
	}
	return 0, err
}

func readFlags() (s settings, err error) {
	flag.StringVar(&s.agent, "agent", filepath.Join("bin", "lvs-agent"), "the agent's `program`")
	flag.StringVar(&s.logs, "logs", filepath.Join("bin", "matrix-logs"), "the `directory` for the logs of each row")
	flag.Uint64Var(&s.seed, "seed", 0, "what the rows are drawn from; 0 for another one each time")
	flag.IntVar(&s.jobs, "jobs", 6, "how many rows run concurrently on the user-mode kernel")
	flag.IntVar(&s.emulatedJobs, "emulated-jobs", 4, "how many rows with source NAT run concurrently under QEMU")
	flag.BoolVar(&s.lists, "list", false, "only print the rows")
	flag.BoolVar(&s.isInGuest, "here", false, "run the rows in this kernel, and print the results as JSON")
	flag.Usage = usage
	flag.Parse()

	if s.jobs < 1 || s.emulatedJobs < 1 {
		return s, errors.New("-jobs and -emulated-jobs must be at least 1")
	}
	for _, path := range []*string{&s.agent, &s.logs} {
		if *path, err = filepath.Abs(*path); err != nil {
			return s, err
		}
	}

	names := flag.Args()
	if len(names) > 0 {
		s.seed = 0
	} else {
		for s.seed == 0 {
			s.seed = rand.Uint64N(1_000_000)
		}
		names = fixedNames()
	}

	for _, name := range names {
		r, err := matrix.ParseRow(name)
		if err != nil {
			return s, err
		}
		s.rows = append(s.rows, r)
	}
	if s.seed != 0 {
		s.rows = append(s.rows, matrix.Draw(s.seed)...)
	}
	return s, os.MkdirAll(s.logs, 0o755)
}

func fixedNames() []string { return slices.Sorted(maps.Keys(matrix.Fixed())) }

func usage() {
	out := flag.CommandLine.Output()
	fmt.Fprintln(out, "usage: matrix [-seed N] [-agent PROGRAM] [ROW…]")
	flag.PrintDefaults()
	fmt.Fprintf(out, "\nA row is a list of values with commas. The first value of each line is its default:\n%s", matrix.ListValues())
	fmt.Fprintf(out, "\nOr it is the name of a fixed row:\n  %s\n", strings.Join(fixedNames(), "\n  "))
}
