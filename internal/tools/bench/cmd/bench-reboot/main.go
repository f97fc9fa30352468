// Command bench-reboot measures the impact of a director's reboot on clients, on two VMs with systemd, and compares it
// with keepalived. It exits with status 1 if a bound is missed.
package main

import (
	"context"
	"errors"
	"flag"
	"os"
	"path/filepath"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// settings are the flags, and the credentials.
type settings struct {
	agent, deb  string
	connections int
	// ca is the directory of the CA that the directors share, so that they can read each other.
	ca string
}

func main() { bench.Main("bench-reboot", run) }

func run(ctx context.Context) (status int, err error) {
	var s settings
	known := []string{"connections", "learning"}
	parts := bench.PartsFlag("reboot", known, known)
	flag.StringVar(&s.agent, "agent", filepath.Join("bin", "lvs-agent"), "the agent's program, for its version and the certificates")
	flag.StringVar(&s.deb, "package", "", "the agent's Debian package")
	flag.IntVar(&s.connections, "connections", 1000, "busy connections, and as many idle ones, spread over the four services")
	flag.Parse()
	wanted, err := parts.Wanted()
	switch {
	case err != nil:
		return 0, err
	case s.deb == "" || s.connections < len(services):
		return 0, errors.New("give -package, and -connections of 4 or more")
	case !lab.HasRoot():
		return 0, errors.New("the machines need network namespaces, and so root")
	}

	if s.ca, err = os.MkdirTemp("", "lvs-bench-reboot-"); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(s.ca)) }()
	if err := s.runAgent(ctx, "ca", "create", s.ca); err != nil {
		return 0, err
	}

	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		if part == "learning" {
			return measureLearning(ctx, s, r)
		}
		return measureReboots(ctx, s, r)
	})
}
