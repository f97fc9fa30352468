package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// measureCost has both daemons check the same servers, one daemon after the other: a few, more, and many.
func measureCost(ctx context.Context, s settings, r *bench.Report) (err error) {
	stop, err := startServer(ctx)
	if err != nil {
		return err
	}
	defer stop()
	for _, n := range []int{max(1, s.servers/25), max(1, s.servers/5), s.servers} {
		if err := measureCostOf(ctx, s, serversOn(portTCP, n), r); err != nil {
			return err
		}
	}
	return nil
}

func measureCostOf(ctx context.Context, s settings, servers []netip.AddrPort, r *bench.Report) (err error) {
	dir, err := os.MkdirTemp("", "lvs-bench-check-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	argv, err := keepalived(dir, servers)
	if err != nil {
		return err
	}
	theirs, _, theirMemory, err := measureUsage(ctx, s, dir, len(servers), argv)
	if err != nil {
		return err
	}
	if argv, err = s.lvsAgent(dir, servers); err != nil {
		return err
	}
	ours, before, memory, err := measureUsage(ctx, s, dir, len(servers), argv)
	if err != nil {
		return err
	}
	r.Add(fmt.Sprintf("%d TCP checks per second: CPU", len(servers)), bench.Core, bench.Bound{Times: 1.5},
		bench.Ours(ours...), bench.Peer("keepalived", theirs...))
	r.Add("  memory", bench.Bytes, bench.Bound{}, bench.Ours(memory), bench.Peer("keepalived", theirMemory))
	r.Add("  memory grew by", bench.Bytes, bench.Bound{Below: 20e6}, bench.Ours(max(0, memory-before)))
	return nil
}

// costPeriods is how many times the cost is measured, one period after another.
const costPeriods = 3

// measureUsage runs a daemon until all servers are in the table, and then measures. It returns the share of a core that
// it used in each period, and its memory before and after.
func measureUsage(ctx context.Context, s settings, dir string, servers int,
	argv []string,
) (cores []float64, before, after float64, err error) {
	d, err := start(ctx, dir, servers, argv)
	if err != nil {
		return nil, 0, 0, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	if err := pause(ctx, 5*time.Second); err != nil {
		return nil, 0, 0, err
	}
	last := d.usage()
	before = float64(last.Memory)
	period := s.duration / costPeriods
	for range costPeriods {
		if err := pause(ctx, period); err != nil {
			return nil, 0, 0, err
		}
		used := d.usage()
		cores = append(cores, (used.Time-last.Time).Seconds()/period.Seconds())
		last = used
	}
	return cores, before, float64(last.Memory), nil
}
