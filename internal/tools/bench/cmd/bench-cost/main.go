// Command bench-cost measures what a pair of directors costs while it is idle, and how the cost of each operation grows for ten
// times the services. It compares this build with the previous release and with keepalived, and exits with status 1 if a bound is
// missed. It needs root.
//
// The part idle-kernel needs IPVS, and runs in a guest if the host has none. In the other parts, the agents keep the IPVS table in
// memory, and keepalived only runs VRRP.
package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/released"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	keepalived = "keepalived"

	buildPrevious = `flags="-s -w -X main.version=$RELEASE"
		go build -ldflags="$flags" -o bin/ . ./agent/cmd/lvs-agent
		go build -ldflags="$flags" -tags grpcnotrace,memoryipvs -o bin/lvs-agent-memoryipvs ./agent/cmd/lvs-agent`
)

// build is a version of the agent and the provider.
type build struct{ name, bin string }

func (b build) memoryAgent() string { return filepath.Join(b.bin, "lvs-agent-memoryipvs") }

// comparison is what a run measures. The first build is this one.
type comparison struct {
	builds         []build
	withKeepalived bool

	dir, terraform string
	duration       time.Duration
	services       int
}

func main() { bench.Main("bench-cost", run) }

func run(ctx context.Context) (status int, err error) {
	var c comparison
	bin := flag.String("bin", "bin", "the directory of lvs-agent, lvs-agent-memoryipvs and terraform-provider-lvs")
	peers := flag.Bool("peers", true, "also measure the previous release and keepalived")
	flag.StringVar(&c.terraform, "terraform", "terraform", "Terraform's program, or OpenTofu's")
	flag.DurationVar(&c.duration, "duration", time.Minute, "how long an idle pair is measured")
	flag.IntVar(&c.services, "services", 200, "the larger size of the part terraform, and the smaller one of the part api")
	parts := bench.PartsFlag("cost", []string{"idle", "idle-kernel", "terraform", "api"}, []string{"idle", "terraform", "api"})
	flag.Parse()

	wanted, err := parts.Wanted()
	if err != nil {
		return 0, err
	}
	if err := c.selectPrograms(ctx, *bin, *peers); err != nil {
		return 0, err
	}
	if !lab.HasIPVS() && slices.Contains(wanted, "idle-kernel") {
		return bench.InGuest(ctx)
	}

	if c.dir, err = os.MkdirTemp("", "lvs-bench-cost-"); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(c.dir)) }()

	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		switch part {
		case "terraform":
			return c.measureTerraform(ctx, r)
		case "api":
			return c.measureAPI(ctx, r)
		}
		return c.measureIdle(ctx, r, part == "idle-kernel")
	})
}

func (c *comparison) selectPrograms(ctx context.Context, bin string, withPeers bool) error {
	bin, err := filepath.Abs(bin)
	c.builds, c.withKeepalived = []build{{bench.Agent, bin}}, withPeers
	if err != nil || !withPeers {
		return err
	}

	previous, err := released.Tree(ctx, "cost", buildPrevious)
	c.builds = append(c.builds, build{released.Version, filepath.Join(previous, "bin")})
	return err
}
