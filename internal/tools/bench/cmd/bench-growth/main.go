// Command bench-growth measures how the agent's work scales with the size of its state. Each part runs at three sizes,
// on an agent with an in-memory data plane. Order 1 is linear growth. It prints result tables, and exits with status 1
// if a part grows faster than its bound.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// part is something whose cost is measured.
type part struct {
	name, what string
	// largest is the largest of the three sizes. Each is ten times the one before.
	largest int
	// order is how fast it may grow: 1 with the work, 0 not at all.
	order float64
	// prepare makes what the work needs, and is not measured. It may be nil.
	prepare, work func(ctx context.Context, d *client.Client, agent *bench.MemoryAgent, n int) error
}

func parts() []part {
	return []part{
		{"services", "create virtual servers with a group of 10 real servers each", 1_000, 1, nil, createServices},
		// The kernel lists all real servers of a service for each one that is read back.
		{"servers", "put real servers one by one into one virtual server", 1_000, 1.25, createService, putServers},
		{"groups", "create groups of so many real servers each, 10 times", 1_000, 1, nil, createGroups},
		{"instances", "create VRRP instances", 1_000, 1.1, nil, createInstances},
		// An address that leaves an interface may take others of its subnet along, so all are looked at.
		{"deletes", "delete VRRP instances", 1_000, 1.5, createInstances, deleteInstances},
		{"get", "read one of so many real servers, 100 times", 10_000, 0, createServers, getServer},
		{"status", "read the status of so many real servers, 10 times", 10_000, 1, createServers, getStatus},
		{"snapshot", "read the snapshot of so many real servers, 10 times", 10_000, 1, createServers, getSnapshot},
		{"idle", "keep so many real servers for 20 seconds", 10_000, 1, createServers, wait},
		{"metrics", "scrape the metrics of so many real servers", 10_000, 1, createServers, scrape},
	}
}

// tolerance is how much faster than its order a part may grow. Small sizes have costs that do not grow.
const tolerance = 0.25

func main() { bench.Main("bench-growth", run) }

func run(ctx context.Context) (int, error) {
	var names []string
	for _, p := range parts() {
		names = append(names, p.name)
	}
	agent := flag.String("agent", "bin/lvs-agent", "the agent's program")
	wanted := bench.PartsFlag("growth", names, names)
	larger := flag.Int("larger", 1, "how many times larger everything is")
	flag.Parse()
	chosen, err := wanted.Wanted()
	if err != nil {
		return 0, err
	}
	return wanted.Measure(ctx, chosen, func(ctx context.Context, name string, r *bench.Report) error {
		p := parts()[slices.Index(names, name)]
		return measure(ctx, r, *agent, p, p.largest**larger)
	})
}

// measure runs a part in its three sizes, and reports what each has cost and how fast that grows.
func measure(ctx context.Context, r *bench.Report, program string, p part, largest int) error {
	var before, grown float64
	for n := largest / 100; n <= largest; n *= 10 {
		used, err := cost(ctx, program, p, n)
		if err != nil {
			return err
		}
		r.Add(fmt.Sprintf("%s: %d", p.what, n), bench.Seconds, bench.Bound{}, bench.Ours(used.Seconds()))
		grown, before = math.Log10(used.Seconds()/before), used.Seconds()
	}
	r.Add("  order of growth", bench.Number, bench.Bound{Below: p.order + tolerance}, bench.Ours(max(0, grown)))
	return nil
}

// cost returns the processor time that an agent uses for a part.
func cost(ctx context.Context, program string, p part, n int) (used time.Duration, err error) {
	dir, err := os.MkdirTemp("", "lvs-bench-growth-")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	agent, err := bench.StartMemoryAgent(ctx, program, filepath.Join(dir, "d1"))
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, agent.Stop()) }()
	d, err := client.New(client.Config{Name: "d1", Endpoint: "unix://" + agent.Socket, Timeout: 10 * time.Minute})
	if err != nil {
		return 0, err
	}
	if p.prepare != nil {
		if err := p.prepare(ctx, d, agent, n); err != nil {
			return 0, err
		}
	}
	before := agent.Usage()
	err = p.work(ctx, d, agent, n)
	return agent.Usage().Time - before.Time, err
}
