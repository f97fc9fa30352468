// Command bench-provider measures the provider with the real terraform binary and two in-memory agents. It compares a
// plan of many real servers with that of an empty provider with the same schema, and measures a very large group. As
// root, it also measures verified applies. It prints result tables, and exits with status 1 if a bound is missed.
package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// settings are the flags.
type settings struct {
	bin, terraform string
	parts          *bench.Parts
	servers, pool  int
	services       int
	times          int
}

// parts are the parts that can be measured, in that order.
func parts() []string { return []string{"servers", "services", "group", "verify"} }

func main() { bench.Main("bench-provider", run) }

func run(ctx context.Context) (status int, err error) {
	s, wanted, err := readFlags()
	if err != nil {
		return 0, err
	}
	dir, err := os.MkdirTemp("", "lvs-bench-provider-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	return s.parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		return measure(ctx, s, filepath.Join(dir, part), r, map[string]func(context.Context, *cluster, *bench.Report) error{
			"servers": measureServers, "services": measureServices, "group": measureGroup, "verify": measureVerification,
		}[part])
	})
}

// measure runs a part with its own agents and directory.
func measure(ctx context.Context, s settings, dir string, r *bench.Report,
	do func(context.Context, *cluster, *bench.Report) error,
) (err error) {
	c := &cluster{settings: s, dir: dir}
	defer func() { err = errors.Join(err, c.stop()) }()
	if err := c.start(ctx); err != nil {
		return err
	}
	return do(ctx, c, r)
}

func readFlags() (s settings, wanted []string, err error) {
	flag.StringVar(&s.bin, "bin", "bin",
		"directory of the programs lvs-agent, terraform-provider-lvs and terraform-provider-empty")
	flag.StringVar(&s.terraform, "terraform", "terraform", "Terraform's program, or OpenTofu's")
	usual := parts()
	if os.Geteuid() != 0 {
		usual = usual[:3] // the last one creates network namespaces
	}
	s.parts = bench.PartsFlag("provider", parts(), usual)
	flag.IntVar(&s.servers, "servers", 500, "real servers of the parts servers and verify")
	flag.IntVar(&s.services, "services", 500, "virtual servers of the part services")
	flag.IntVar(&s.pool, "pool", 5000, "real servers of the part group")
	flag.IntVar(&s.times, "times", 3, "how often a command is run")
	flag.Parse()
	if wanted, err = s.parts.Wanted(); err != nil {
		return s, nil, err
	}
	if min(s.servers, s.services, s.pool, s.times) < 1 || max(s.servers, s.services, s.pool) > 60000 {
		return s, nil, errors.New("-servers, -services and -pool are 1 to 60000, -times 1 or more")
	}
	s.bin, err = filepath.Abs(s.bin)
	return s, wanted, err
}
