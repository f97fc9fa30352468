// Command bench-status measures what it costs to watch a pair with many services: the status page, /servedz, a scrape,
// lvs-agent status --cluster, and concurrent requests for /v1/cluster. CPU time is the sum of both agents, without what
// they use while idle. It exits with status 1 if a bound is missed.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const serversPerService = 10

func main() { bench.Main("bench-status", run) }

func run(ctx context.Context) (status int, err error) {
	agent := flag.String("agent", filepath.Join("bin", "lvs-agent"), "the agent's program; -memoryipvs is appended on a kernel without IPVS")
	// The agents' periodic work repeats every 30, 60 or 120 s. Other windows contain a varying part of it.
	duration := flag.Duration("duration", 2*time.Minute, "how long the page is open, and /servedz is probed")
	sizes := []string{"100", "1000"}
	parts := bench.PartsFlag("status", sizes, sizes)
	flag.Parse()
	wanted, err := parts.Wanted()
	if err != nil {
		return 0, err
	}
	if !lab.HasRoot() {
		return 0, errors.New("this benchmark creates network namespaces: run it as root")
	}
	program, err := filepath.Abs(*agent)
	if err != nil {
		return 0, err
	}
	if !lab.HasIPVS() {
		fmt.Println("this kernel has no IPVS, so the agents keep their tables in memory")
		program += "-memoryipvs"
	}
	dir, err := os.MkdirTemp("", "lvs-bench-status-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) (err error) {
		services, _ := strconv.Atoi(part) // one of sizes
		p, err := newPair(ctx, program, dir, services)
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, p.close()) }()
		return p.measure(ctx, r, *duration)
	})
}
