// Command bench-discovery measures discovery with dnsmasq: the agent's CPU time for an unchanged response of 1,000 servers,
// against an agent that has the same servers listed, and the time from a new record to its first client.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	poolSize, rounds = 1000, 5
	rule             = `{"discovery": {"networks": ["0.0.0.0/0"], "dns": {"name": "web.test", "port": 80, "resolvers": ["192.0.2.1"]}}}`
)

var (
	vip      = netip.MustParseAddr("192.0.2.100")
	interval = spec.DefaultDiscovery().Interval.Std()
)

func main() { bench.Main("bench-discovery", run) }

func run(ctx context.Context) (status int, err error) {
	names := []string{"unchanged", "change"}
	parts := bench.PartsFlag("discovery", names, names)
	flag.Parse()
	wanted, err := parts.Wanted()
	if err != nil {
		return 0, err
	}
	if !lab.HasRoot() || !lab.HasIPVS() && slices.Contains(wanted, "change") {
		return bench.InGuest(ctx)
	}
	return parts.Measure(ctx, wanted, func(ctx context.Context, part string, r *bench.Report) error {
		if part == "change" {
			return withSite(ctx, "lvs-agent", func(s site) error { return s.measureChange(ctx, r) })
		}
		return withSite(ctx, "lvs-agent-memoryipvs", func(s site) error { return s.measureUnchanged(ctx, r) })
	})
}

// site has two unrelated directors, and dnsmasq on the client.
type site struct {
	*fixture.Pair
	dns *lab.Dnsmasq
}

func withSite(ctx context.Context, program string, measure func(site) error) error {
	binary, err := filepath.Abs(filepath.Join("bin", program))
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "lvs-bench-discovery-")
	if err != nil {
		return err
	}
	pair, err := fixture.NewPair(ctx, fixture.Config{Binary: binary, Dir: dir})
	if err == nil {
		s := site{pair, &lab.Dnsmasq{Host: pair.Client, Dir: dir, Name: "web.test"}}
		err = measure(s)
		s.dns.Stop()
		err = errors.Join(err, pair.Close())
	}
	return errors.Join(err, os.RemoveAll(dir))
}

// start starts an agent with one virtual server, which has some more fields, and its group.
func start(ctx context.Context, d *director.Director, fields, group string) error {
	if err := d.Start(ctx); err != nil {
		return err
	}
	service := fmt.Sprintf(`{"address": %q, "port": 80, "forwarding_method": "dr", "scheduler": "rr"%s}`, vip, fields)
	for _, put := range [][2]string{{"", service}, {"/real-servers", group}} {
		if status, text, err := d.Call(ctx, http.MethodPut, "/v1/virtual-servers/web"+put[0], put[1]); status != http.StatusCreated {
			return errors.Join(err, fmt.Errorf("status %d: %s", status, text))
		}
	}
	return nil
}

// measureUnchanged uses no health checks, which would cost more than the lookups.
func (s site) measureUnchanged(ctx context.Context, r *bench.Report) error {
	pool, listed := lab.Consecutive(netip.MustParseAddr("10.0.0.1"), poolSize), []string{}
	for _, address := range pool {
		listed = append(listed, fmt.Sprintf(`"%s:80": {}`, address))
	}
	err := errors.Join(s.dns.Serve(ctx, pool...), start(ctx, s.D1, "", rule), start(ctx, s.D2, "", `{"servers": {`+strings.Join(listed, ",")+`}}`))
	if err != nil {
		return err
	}
	time.Sleep(interval)
	var shares [2][]float64
	for range rounds {
		window, before := 4*interval, [2]time.Duration{bench.UsageOf(s.D1.PID()).Time, bench.UsageOf(s.D2.PID()).Time}
		time.Sleep(window)
		for i, d := range s.Directors {
			shares[i] = append(shares[i], (bench.UsageOf(d.PID()).Time-before[i]).Seconds()/window.Seconds())
		}
	}
	if _, text, err := s.D1.Call(ctx, http.MethodGet, "/v1/virtual-servers/web", ""); !strings.Contains(text, fmt.Sprintf(`"found":%d`, poolSize)) {
		return errors.Join(err, fmt.Errorf("the lookups do not find all servers: %.500s", text))
	}
	r.Add("CPU with an unchanged response of 1,000 servers", bench.Core, bench.Bound{Below: 0.01},
		bench.Ours(shares[0]...), bench.Peer("listed servers", shares[1]...))
	return nil
}

// measureChange adds records at evenly spaced points of the interval.
func (s site) measureChange(ctx context.Context, r *bench.Report) error {
	err := errors.Join(s.D1.Host.AddAddress(netip.PrefixFrom(vip, 24)), s.dns.Serve(ctx), start(ctx, s.D1, `, "health_check": {"http": {}}`, rule))
	for range 1 + rounds {
		_, failure := s.AddServer(ctx, vip)
		err = errors.Join(err, failure)
	}
	if err != nil {
		return err
	}
	var seconds []float64
	for i, server := range s.Servers {
		time.Sleep(time.Duration(i) * interval / (rounds + 1))
		if err := s.dns.Serve(ctx, lab.Consecutive(netip.MustParseAddr("192.0.2.21"), i+1)...); err != nil {
			return err
		}
		began := time.Now()
		for responses := make(map[string]int); responses[server.Host.Name()] == 0; time.Sleep(50 * time.Millisecond) {
			if responses, err = traffic.Ask(ctx, s.Client, netip.AddrPortFrom(vip, 80), i+1); time.Since(began) > time.Minute {
				return errors.Join(err, fmt.Errorf("%s gets no client", server.Host.Name()))
			}
		}
		seconds = append(seconds, time.Since(began).Seconds())
	}
	r.Add("from a new record to its first client, with default intervals", bench.Seconds, bench.Bound{Below: 3 * interval.Seconds()}, bench.Ours(seconds[1:]...))
	return nil
}
