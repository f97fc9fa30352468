// Command bench-reboot measures the impact of a director's reboot on clients, on two VMs with systemd, and compares it
// with keepalived. It exits with status 1 if a bound is missed.
package main

import (
	"context"
	"errors"
	"flag"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench/vms"
)

// settings are the flags.
type settings struct {
	agent       *vms.Agent
	connections int
}

func main() { bench.Main("bench-reboot", run) }

func run(ctx context.Context) (status int, err error) {
	s := settings{agent: vms.AgentFlags()}
	known := []string{"connections", "learning"}
	parts := bench.PartsFlag("reboot", known, known)
	flag.IntVar(&s.connections, "connections", 1000, "busy connections, and as many idle ones, spread over the four services")
	flag.Parse()
	wanted, err := parts.Wanted()
	switch {
	case err != nil:
		return 0, err
	case s.connections < len(services):
		return 0, errors.New("-connections must be at least 4")
	}

	if err := s.agent.Prepare(ctx); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, s.agent.Close()) }()

	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		if part == "learning" {
			return measureLearning(ctx, s, r)
		}
		return measureReboots(ctx, s, r)
	})
}
