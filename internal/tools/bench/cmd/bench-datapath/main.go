// Command bench-datapath compares what forwarding costs a pair of directors with the agent, and with IPVS set up by
// ipvsadm. It exits with status 1 if a bound is missed.
//
// The differences are smaller than the noise of a shared host, so it counts instructions in an emulated guest with one
// CPU. The count covers kernel and user space of both directors. The same traffic sent straight to the server is subtracted,
// which removes the client and the server. Counting at two sizes separates the cost of the traffic from the periodic jobs.
package main

import (
	"context"
	"errors"
	"flag"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// plain is the program that the agent is compared with.
const plain = "ipvsadm"

// setups has the setup of each part.
var setups = map[string]setup{
	"dr":             {},
	"dr-sync":        {syncInterface: clientInterface},
	"dr-api":         {syncInterface: clientInterface, derived: true},
	"dr-dedicated":   {syncInterface: dedicatedInterface},
	"snat":           {sourceNAT: true},
	"snat-sync":      {sourceNAT: true, syncInterface: clientInterface},
	"snat-api":       {sourceNAT: true, syncInterface: clientInterface, derived: true},
	"snat-dedicated": {sourceNAT: true, syncInterface: dedicatedInterface},
}

// options are the flags, and a temporary directory.
type options struct {
	agent, dir, profiles string
	runs                 int
}

func main() { bench.Main("bench-datapath", run) }

func run(ctx context.Context) (status int, err error) {
	var o options
	flag.StringVar(&o.agent, "agent", filepath.Join("bin", "lvs-agent"), "the agent's program")
	flag.IntVar(&o.runs, "runs", bench.Runs, "how often to measure the agent, on new directors; the mean is reported")
	flag.StringVar(&o.profiles, "profiles", "", "a `directory` for perf's profiles, which inflate the counts and need an agent with symbols")
	names := slices.Sorted(maps.Keys(setups))
	parts := bench.PartsFlag("datapath", names, names)
	flag.Parse()

	wanted, err := parts.Wanted()
	if err != nil {
		return 0, err
	}
	if o.runs < 1 {
		return 0, errors.New("-runs must be 1 or more")
	}
	if !lab.IsGuest() {
		return runInGuest(ctx)
	}

	// The benchmark's own garbage is collected between the counts.
	debug.SetGCPercent(-1)
	if err := unix.Setrlimit(unix.RLIMIT_NOFILE, &unix.Rlimit{Cur: 4 * manyConnections, Max: 4 * manyConnections}); err != nil {
		return 0, err
	}

	if o.agent, err = filepath.Abs(o.agent); err != nil {
		return 0, err
	}
	if o.dir, err = os.MkdirTemp("", "lvs-bench-datapath-"); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(o.dir)) }()

	direct, err := baseline(func() (counts, error) { return o.countAll(ctx, setup{}, plain, serverAddress()) })
	if err != nil {
		return 0, err
	}
	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		return o.compare(ctx, r, setups[part], direct)
	})
}

func runInGuest(ctx context.Context) (status int, _ error) {
	self, err := os.Executable()
	if err := errors.Join(err, lab.FindStockKernel()); err != nil {
		return 0, err
	}
	return lab.Guest{Stock: true, CountInstructions: true}.Run(ctx, os.Stdout, append([]string{self}, os.Args[1:]...)...)
}
