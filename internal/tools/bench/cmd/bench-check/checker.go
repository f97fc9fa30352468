package main

import (
	"context"
	"errors"
	"net/netip"
	"os"
	"runtime"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// desired returns the desired state of one service with n servers.
func desired(n, port int, check spec.HealthCheck) spec.Desired {
	d := spec.Desired{}.Clone()
	d.VirtualServers["web"] = spec.VirtualServer{HealthCheck: &check}
	for i := range n {
		d.RealServers.Put(spec.ServerKey{VirtualServer: "web",
			Address: netip.AddrPortFrom(serverAddress(i), uint16(port))}, spec.DefaultRealServer())
	}
	return d
}

// state is what this process holds and has used so far.
type state struct {
	resident                int64
	goroutines, descriptors int
	metrics                 check.Metrics
}

func stateOf(c *check.Checker) state {
	runtime.GC()
	descriptors, _ := os.ReadDir("/proc/self/fd")
	return state{
		resident:   bench.Resident(os.Getpid()),
		goroutines: runtime.NumGoroutine(), descriptors: len(descriptors), metrics: c.Metrics(),
	}
}

// startChecker runs package check inside this process until end is called. The parts detection and growth need its
// callbacks and forced garbage collections; they do not measure what the agent costs.
func startChecker(ctx context.Context, d spec.Desired,
	changed func(...string),
) (_ *check.Checker, end func() error, err error) {
	connector, err := probe.NewConnector()
	if err != nil {
		return nil, nil, err
	}
	config := check.Standalone(probe.Network{})
	config.Starter, config.Changed = connector, changed
	c := check.New(config)
	c.Set(d)
	ctx, cancel := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() { ended <- c.Run(ctx) }()
	return c, func() error {
		cancel()
		return errors.Join(<-ended, connector.Close())
	}, nil
}

// awaitFirstResults waits until all servers have been checked, and until the second rounds are over. Rounds begin at
// their final times after that.
func awaitFirstResults(ctx context.Context, c *check.Checker, d spec.Desired) error {
	for range 120 {
		if err := pause(ctx, time.Second); err != nil {
			return err
		}
		unknown := 0
		for key := range d.RealServers.All() {
			if !hasExpectedHealth(c, key) {
				unknown++
			}
		}
		if unknown == 0 {
			return pause(ctx, 3*time.Second)
		}
	}
	return errors.New("not all servers are what they are meant to be after two minutes")
}

// hasExpectedHealth reports whether a server is healthy, or unhealthy if nothing listens on its port.
func hasExpectedHealth(c *check.Checker, key spec.ServerKey) bool {
	health, _ := c.Server(key)
	if key.Address.Port() == portClosed {
		return health == spec.Unhealthy
	}
	return health == spec.Healthy
}
