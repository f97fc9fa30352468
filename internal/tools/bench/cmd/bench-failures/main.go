// Command bench-failures measures what a client behind a router sees when a pair of directors with HAProxy or PostgreSQL
// fails, with the agent and with keepalived. rows.go lists the failures. The part "steady" checks the opposite: that a
// healthy pair in poor conditions keeps its VIP in place. The command exits with status 1 if a bound is missed.
package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const partTable, partSteady = "table", "steady"

// setup is what all sites of a run share.
type setup struct {
	agent string // the path of the program
	dir   string // temporary
	// database returns the directory of a stopped PostgreSQL cluster, which each server copies.
	database func() (string, error)
	verbose  bool
}

func main() { bench.Main("bench-failures", run) }

func run(ctx context.Context) (status int, err error) {
	var s setup
	flag.StringVar(&s.agent, "agent", filepath.Join("bin", "lvs-agent"), "the agent's program")
	flag.BoolVar(&s.verbose, "v", false, "print the status and the logs of each trial")

	var t table
	flag.StringVar(&t.rows, "rows", strings.Join(rowNames(), ","), "table: the failures to measure")
	flag.IntVar(&t.runs, "runs", 3, "table: trials of each row and program; the median is reported")
	flag.IntVar(&t.concurrency, "concurrency", 6*runtime.NumCPU(), "table: how many trials run at the same time")

	var c conditions
	flag.DurationVar(&c.duration, "duration", 30*time.Minute, "steady: how long the pair is watched")
	flag.IntVar(&c.burners, "burners", 2*runtime.NumCPU(), "steady: how many processes keep the CPUs busy")
	flag.DurationVar(&c.delay, "delay", 500*time.Millisecond, "steady: the delay of the API's responses to the other director")
	flag.IntVar(&c.loss, "loss", 1, "steady: the percentage of packets that the switch drops")

	parts := bench.PartsFlag("failures", []string{partTable, partSteady}, []string{partTable})
	flag.Parse()
	wanted, err := parts.Wanted()
	if err != nil {
		return 0, err
	}

	if s.dir, err = makePublicDir(""); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.dir)) }()
	s.database = sync.OnceValues(func() (string, error) { return createDatabase(ctx, s.dir) })

	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		if part == partSteady {
			return c.measure(ctx, s, r)
		}
		return t.measure(ctx, s, r)
	})
}

// makePublicDir creates a temporary directory that PostgreSQL's user can enter.
func makePublicDir(parent string) (string, error) {
	dir, err := os.MkdirTemp(parent, "lvs-bench-")
	if err != nil {
		return "", err
	}
	return dir, os.Chmod(dir, 0o755)
}
