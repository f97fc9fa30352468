package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"regexp"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// measureStart measures how soon an agent fills an empty table after its program was started, as after a power cut: without
// health checks, compared with ipvsadm -R, and with a check for each server.
func measureStart(ctx context.Context, s settings, dir string, r *bench.Report) error {
	wanted := services(s.services, s.servers)
	size := fmt.Sprintf("%d services of %d servers", s.services, s.servers)
	ours, restored, program := bench.Ours(), bench.Peer("ipvsadm -R"), bench.Ours()
	for range s.runs {
		began := time.Now()
		if err := command(ctx, "", s.agent, "version"); err != nil {
			return err
		}
		program.Values = append(program.Values, time.Since(began).Seconds())
		took, err := restore(ctx, wanted)
		if err != nil {
			return err
		}
		restored.Values = append(restored.Values, took.Seconds())
		if took, err = startWithoutChecks(ctx, s, dir, wanted); err != nil {
			return err
		}
		ours.Values = append(ours.Values, took.Seconds())
	}
	r.Add(size+", cold start: table programmed", bench.Seconds, bench.Bound{Regression: bench.TimeRegression}, ours, restored)
	r.Add("  process startup only", bench.Seconds, bench.Bound{}, program)
	first, all := bench.Ours(), bench.Ours()
	for range s.runs {
		one, every, err := startWithChecks(ctx, s, dir)
		if err != nil {
			return err
		}
		first.Values, all.Values = append(first.Values, one.Seconds()), append(all.Values, every.Seconds())
	}
	r.Add("  with TCP checks, every service has a backend", bench.Seconds, bench.Bound{Regression: bench.TimeRegression}, first)
	r.Add("  with TCP checks, all backends in service", bench.Seconds, bench.Bound{}, all)
	return nil
}

// startWithoutChecks returns how long it took until an agent had written the table. The time comes from the agent's log, to
// avoid competing for the CPU.
func startWithoutChecks(ctx context.Context, s settings, dir string, wanted ipvs.Table) (took time.Duration, err error) {
	_, err = inNamespace(ctx, "start", func(n namespace, k *ipvs.Kernel) (err error) {
		a, err := startAgent(ctx, s.agent, n, dir, desired(wanted, nil))
		if err != nil {
			return err
		}
		defer func() { err = a.stop(err) }()
		var written time.Time
		if err := a.waitUntil(ctx, "it had written the table", func() bool {
			output, _ := os.ReadFile(a.log.Name())
			found := regexp.MustCompile(`time=(\S+) .*"changed the kernel's table"`).FindSubmatch(output)
			if found != nil {
				written, _ = time.Parse(time.RFC3339, string(found[1]))
			}
			return found != nil
		}); err != nil {
			return err
		}
		actual, _, err := k.Read(ctx)
		if missing := ipvs.Diff(actual, wanted); err == nil && len(missing) > 0 {
			err = fmt.Errorf("%d differences after the table was written, the first being %s", len(missing), missing[0])
		}
		took = written.Sub(a.began)
		return err
	})
	return took, err
}

// startWithChecks returns how long it took until every service had a server, and until all servers were in the table.
func startWithChecks(ctx context.Context, s settings, dir string) (one, every time.Duration, err error) {
	check := spec.DefaultHealthCheck()
	// By default there would be 5,000 checks a second after the first ones, for which a guest has no time.
	check.TCP, check.Interval = &spec.TCPCheck{}, spec.Duration(30*time.Second)
	wanted := pools(s.services, s.servers)
	_, err = inNamespace(ctx, "checked", func(n namespace, _ *ipvs.Kernel) (err error) {
		stop, err := n.servePool()
		if err != nil {
			return err
		}
		defer func() { err = errors.Join(err, stop()) }()
		a, err := startAgent(ctx, s.agent, n, dir, desired(wanted, &check))
		if err != nil {
			return err
		}
		defer func() { err = a.stop(err) }()
		return a.waitUntil(ctx, "all servers served", func() bool {
			now := time.Since(a.began)
			served, all, err := a.served()
			if one == 0 && err == nil && served == s.services {
				one = now
			}
			every = now
			return err == nil && all == s.services*s.servers
		})
	})
	return one, every, err
}

// served counts the services that have a server, and their servers. Reading the table from /proc is much faster than a
// netlink dump, which would take CPU time from the agent.
func (a *agent) served() (services, servers int, err error) {
	table, err := os.ReadFile(fmt.Sprintf("/proc/%d/net/ip_vs", a.cmd.Process.Pid))
	empty := false // the service above has no server so far
	for line := range bytes.Lines(table) {
		switch {
		case !bytes.HasPrefix(line, []byte("  ->")):
			empty = true
		case !bytes.Contains(line, []byte("RemoteAddress")):
			servers++
			if empty {
				services++
			}
			empty = false
		}
	}
	return services, servers, err
}
