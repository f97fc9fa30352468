package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// removalDeaths is how many servers die in each of the two ways, with each daemon.
	removalDeaths = 5
	// removalTolerance is how early or late a removal may be. Rounds do not begin exactly on time, and a guest takes
	// a while to change and read the table.
	removalTolerance = 100 * time.Millisecond
)

// measureDeaths has servers die, one after the other, and measures with either daemon how soon the kernel's table gives
// them no more connections. The figures include the time that it takes to read the table.
func measureDeaths(ctx context.Context, s settings, r *bench.Report) (err error) {
	v := everySecond()
	soonest, latest := 2*v.Interval.Std(), 3*v.Interval.Std()
	network := byte(10)
	for _, way := range []struct {
		name string
		more time.Duration
		kill func(*testServer) error
	}{
		{"refused", 0, (*testServer).refuse},
		{"silent", v.Timeout.Std(), (*testServer).vanish},
	} {
		what := fmt.Sprintf("dead backend (%s), 3 checks 1s apart: time to removal", way.name)
		theirs, err := measureRemovals(ctx, network, way.kill, keepalived)
		if err != nil {
			return fmt.Errorf("keepalived: %w", err)
		}
		ours, err := measureRemovals(ctx, network+1, way.kill, s.lvsAgent)
		if err != nil {
			return fmt.Errorf("lvs-agent: %w", err)
		}
		network += 2
		r.Add(what, bench.Seconds,
			bench.Bound{AtLeast: (soonest + way.more - removalTolerance).Seconds(), Below: (latest + way.more + removalTolerance).Seconds()},
			bench.Ours(bench.In(ours...)...), bench.Peer("keepalived", bench.In(theirs...)...))
	}
	return nil
}

// measureRemovals returns how long after its death each server was out of the table, in order.
func measureRemovals(ctx context.Context, network byte, kill func(*testServer) error,
	configure func(dir string, servers []netip.AddrPort) (argv []string, err error),
) (took []time.Duration, err error) {
	dir, err := os.MkdirTemp("", "lvs-bench-check-")
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	servers, stop, err := startTestServers(network, removalDeaths)
	if err != nil {
		return nil, err
	}
	defer stop()
	var addresses []netip.AddrPort
	for _, server := range servers {
		addresses = append(addresses, server.at)
	}
	argv, err := configure(dir, addresses)
	if err != nil {
		return nil, err
	}
	d, err := start(ctx, dir, len(servers), argv)
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, d.stop()) }()
	if err := pause(ctx, 3*time.Second); err != nil { // rounds begin at their final times after the second one
		return nil, err
	}
	for _, server := range servers {
		died := time.Now()
		if err := kill(server); err != nil {
			return nil, err
		}
		for served := map[netip.AddrPort]bool{server.at: true}; served[server.at]; {
			if time.Since(died) > 20*time.Second {
				return nil, fmt.Errorf("nobody notices that %s is dead", server.at)
			}
			if err := pause(ctx, 2*time.Millisecond); err != nil {
				return nil, err
			}
			if served, err = d.served(ctx); err != nil {
				return nil, err
			}
		}
		took = append(took, time.Since(died))
	}
	slices.Sort(took)
	return took, nil
}
