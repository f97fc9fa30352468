// Command bench-overload gives a pair of agents more connections than they can copy, and measures their memory, their
// adverts and their status. It exits with status 1 if a bound is missed. It also finds the rate at which they fall behind.
//
// A small host cannot forward that many, so the benchmark sends the sync messages in place of the active director's kernel.
// The agents keep their IPVS tables in memory, and find no conntrack entries.
package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func main() { bench.Main("bench-overload", run) }

func run(ctx context.Context) (status int, err error) {
	agent := flag.String("agent", filepath.Join("bin", "lvs-agent-memoryipvs"), "the agent's program")
	duration := flag.Duration("duration", 30*time.Second, "how long the overload lasts")
	master, _ := ipvs.LoopbackDaemons()
	length := flag.Int("max-length", int(master.MaxLength), "the size of the kernel's messages for sync over the API, in bytes")
	known := []string{"sync", "api", "limit"}
	parts := bench.PartsFlag("overload", known, known)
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
	dir, err := os.MkdirTemp("", "lvs-bench-overload-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()

	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) (err error) {
		p := pair{derived: part != "sync", direct: part == "limit", maxLength: *length}
		if !p.derived {
			p.maxLength = multicastLength
		}
		if p.Pair, err = bench.NewPair(ctx, program, dir); err != nil {
			return err
		}
		defer func() { err = errors.Join(err, p.Close()) }()

		if err := p.start(ctx); err != nil {
			return err
		}
		if part == "limit" {
			return p.findLimit(ctx, r)
		}
		return p.measure(ctx, r, *duration)
	})
}
