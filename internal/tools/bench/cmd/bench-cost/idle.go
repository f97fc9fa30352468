package main

import (
	"context"
	"errors"
	"net/http"
	"path/filepath"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// idleAfter outlasts what follows an election.
	idleAfter = 30 * time.Second

	maxIdleWakeups = 40
	maxIdleMemory  = 49e6
)

// keepalivedService is the service of the load balancing tutorial, with the agent's default interval.
const keepalivedService = `
global_defs {
  lvs_sync_daemon eth0
}
virtual_server 198.18.1.1 80 {
  protocol TCP
  lvs_method DR
  lvs_sched wrr
  delay_loop 2
  ~SEQ(N, 21, 22) real_server 198.18.0.${N} 80 { HTTP_GET { url { path / } } }
}
`

// idleCost is what the active director has used.
type idleCost struct{ cpuPerMinute, wakeupsPerSecond, memory float64 }

// measureIdle runs the load balancing tutorial with all programs concurrently.
func (c *comparison) measureIdle(ctx context.Context, r *bench.Report, onKernel bool) error {
	var names []string
	costs := make([]idleCost, len(c.builds)+1)
	var sites errgroup.Group

	add := func(name, agent string, start func(*site) error) {
		cost := &costs[len(names)]
		names = append(names, name)
		sites.Go(func() error {
			return c.withSite(ctx, agent, func(s *site) (err error) {
				if err = start(s); err == nil {
					*cost, err = s.idle(ctx, c.duration)
				}
				return err
			})
		})
	}

	for _, b := range c.builds {
		agent := b.memoryAgent()
		if onKernel {
			agent = filepath.Join(b.bin, "lvs-agent")
		}
		add(b.name, agent, func(s *site) error { return s.startTutorial(ctx) })
	}
	if c.withKeepalived && onKernel {
		add(keepalived, "", func(s *site) error { return s.startKeepalived(ctx, 1, keepalivedService) })
	} else if c.withKeepalived {
		add(keepalived+", VRRP only", "", func(s *site) error { return s.startKeepalived(ctx, 1, "") })
	}
	if err := sites.Wait(); err != nil {
		return err
	}

	var cpu, wakeups, memory []bench.Values
	for i, name := range names {
		cpu = append(cpu, bench.Peer(name, costs[i].cpuPerMinute))
		wakeups = append(wakeups, bench.Peer(name, costs[i].wakeupsPerSecond))
		memory = append(memory, bench.Peer(name, costs[i].memory))
	}
	r.Add("the active director of the load balancing tutorial: CPU in a minute", bench.Seconds, bench.Bound{}, cpu...)
	r.Add("  wakeups", bench.PerSecond, bench.Bound{Below: maxIdleWakeups}, wakeups...)
	r.Add("  memory", bench.Bytes, bench.Bound{Below: maxIdleMemory}, memory...)
	return nil
}

func (s *site) startTutorial(ctx context.Context) error {
	if err := s.startAgents(ctx); err != nil {
		return err
	}
	if err := errors.Join(s.putService(ctx, 0, 80, `{"http":{"path":"/"}}`), s.putInstance(ctx, 0)); err != nil {
		return err
	}

	// This is the control: an agent that has no partner, or does not serve, has less to do.
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	return lab.Await(ctx, func() error { return s.call(ctx, s.D1, http.MethodGet, "/servedz?redundant=true", "") })
}

func (s *site) idle(ctx context.Context, duration time.Duration) (idleCost, error) {
	if err := errors.Join(awaitVIPs(ctx, s.D1, 1), lab.Sleep(ctx, idleAfter)); err != nil {
		return idleCost{}, err
	}

	active := s.groups[0]
	before, wakeups := bench.UsageOf(active), bench.WakeupsOf(active)
	err := lab.Sleep(ctx, duration)
	after := bench.UsageOf(active)

	return idleCost{
		cpuPerMinute:     (after.Time - before.Time).Seconds() / duration.Minutes(),
		wakeupsPerSecond: float64(bench.WakeupsOf(active)-wakeups) / duration.Seconds(),
		memory:           float64(after.Memory),
	}, err
}
