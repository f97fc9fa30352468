// Command bench-ipvs compares how fast package ipvs, ipvsadm and moby/ipvs read and write the same IPVS table, in one
// run on one kernel, and measures how soon a starting agent has filled it. If the running kernel has no IPVS, the
// command runs itself in a guest. It prints result tables, and exits with status 1 if a bound is missed.
package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"runtime"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// settings are the flags.
type settings struct {
	agent    string
	parts    *bench.Parts
	services int
	servers  int
	pool     int
	changes  int
	runs     int
}

// parts are the parts that can be measured, in that order.
func parts() []string {
	return []string{"table", "start", "pool", "resync", "create", "change", "memory"}
}

func main() { bench.Main("bench-ipvs", run) }

func run(ctx context.Context) (status int, err error) {
	s, wanted, err := readFlags()
	if err != nil {
		return 0, err
	}
	if lab.HasRoot() && lab.HasIPVS() {
		// The agent does the same. With a single processor Go hands it to another thread at nearly every system call.
		runtime.GOMAXPROCS(runtime.NumCPU() + 4)
		return measure(ctx, s, wanted)
	}
	return bench.InGuest(ctx)
}

func measure(ctx context.Context, s settings, wanted []string) (status int, err error) {
	dir, err := os.MkdirTemp("", "lvs-bench-ipvs-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	return s.parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		return map[string]func(context.Context, settings, string, *bench.Report) error{
			"table": measureTable, "start": measureStart, "pool": measurePool, "resync": measureResync,
			"create": measureCreate, "change": measureChange, "memory": measureMemory,
		}[part](ctx, s, dir, r)
	})
}

func readFlags() (s settings, wanted []string, err error) {
	flag.StringVar(&s.agent, "agent", filepath.Join("bin", "lvs-agent"), "the agent's program")
	s.parts = bench.PartsFlag("ipvs", parts(), parts())
	flag.IntVar(&s.services, "services", 1000, "services of the parts table, start, create and change")
	flag.IntVar(&s.servers, "servers", 10, "servers of each")
	flag.IntVar(&s.pool, "pool", 10000, "servers of the one service of the parts pool, resync and memory")
	flag.IntVar(&s.changes, "changes", 300, "changes of the part change")
	flag.IntVar(&s.runs, "runs", 3, "how often the parts table and start are repeated, of which the median counts")
	flag.Parse()
	if wanted, err = s.parts.Wanted(); err != nil {
		return s, nil, err
	}
	if min(s.services, s.servers, s.pool, s.changes, s.runs) < 1 || s.services > 60000 || s.servers > 200 || s.pool > 60000 {
		return s, nil, errors.New("-services and -pool are 1 to 60000, -servers 1 to 200, -changes and -runs 1 or more")
	}
	s.agent, err = filepath.Abs(s.agent)
	return s, wanted, err
}
