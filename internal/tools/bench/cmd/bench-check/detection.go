package main

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// detectionDeaths is how many servers die in each of the two ways.
	detectionDeaths = 20
	// detectionTolerance is how late a result may be on a busy host.
	detectionTolerance = 50 * time.Millisecond
)

// measureDetection fails servers one at a time: some refuse connections, and some drop packets. A server fails between two
// rounds, so the deciding round starts fall-1 to fall intervals later. Dropped packets add the check timeout.
func measureDetection(ctx context.Context, _ settings, r *bench.Report) error {
	v := everySecond()
	v.Interval, v.Timeout, v.Fall, v.TCP = spec.Duration(
		500*time.Millisecond), spec.Duration(200*time.Millisecond), 3, &spec.TCPCheck{}
	soonest, latest := 2*v.Interval.Std(), 3*v.Interval.Std()
	for _, way := range []struct {
		name    string
		more    time.Duration
		kill    func(*testServer) error
		network byte
	}{
		{"refused", 0, (*testServer).refuse, 1},
		{"silent", v.Timeout.Std(), (*testServer).vanish, 2},
	} {
		took, err := detect(ctx, v, way.network, way.kill)
		if err != nil {
			return err
		}
		what := fmt.Sprintf("a dead server, %s, by %d checks %s apart", way.name, v.Fall, v.Interval.Std())
		r.Add(what, bench.Seconds, bench.Bound{AtLeast: (soonest + way.more - detectionTolerance).Seconds(),
			Below: (latest + way.more + detectionTolerance).Seconds()}, bench.Ours(bench.In(took...)...))
	}
	return nil
}

// detect returns the detection time of each failure, in order.
func detect(ctx context.Context, v spec.HealthCheck, network byte,
	kill func(*testServer) error,
) (took []time.Duration, err error) {
	servers, stop, err := startTestServers(network, detectionDeaths)
	if err != nil {
		return nil, err
	}
	defer stop()
	d := spec.Desired{}.Clone()
	d.VirtualServers["web"] = spec.VirtualServer{HealthCheck: &v}
	for _, server := range servers {
		d.RealServers.Put(server.key(), spec.DefaultRealServer())
	}
	changed := make(chan struct{}, 1)
	c, end, err := startChecker(ctx, d, func(...string) {
		select {
		case changed <- struct{}{}:
		default:
		}
	})
	if err != nil {
		return nil, err
	}
	defer func() { err = errors.Join(err, end()) }()
	if err := pause(ctx, 2*time.Second); err != nil {
		return nil, err
	}
	for _, server := range servers {
		if health, reason := c.Server(server.key()); health != spec.Healthy {
			return nil, fmt.Errorf("%s is %s before it died: %s", server.at, health, reason)
		}
		died := time.Now()
		if err := kill(server); err != nil {
			return nil, err
		}
		for health := spec.Healthy; health != spec.Unhealthy; health, _ = c.Server(server.key()) {
			select {
			case <-changed:
			case <-ctx.Done():
				return nil, context.Cause(ctx)
			case <-time.After(10 * time.Second):
				return nil, fmt.Errorf("nobody notices that %s is dead", server.at)
			}
		}
		took = append(took, time.Since(died))
	}
	slices.Sort(took)
	return took, nil
}
