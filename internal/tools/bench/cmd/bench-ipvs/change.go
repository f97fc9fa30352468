package main

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// measureCreate measures services that are created one by one by the API, each with its group of real servers.
func measureCreate(ctx context.Context, s settings, dir string, r *bench.Report) error {
	wanted := desired(services(s.services, s.servers), nil)
	var alone, groups []time.Duration
	_, err := inNamespace(ctx, "create", func(n namespace, _ *ipvs.Kernel) (err error) {
		a, err := startAgent(ctx, s.agent, n, dir, spec.Desired{})
		if err != nil {
			return err
		}
		defer func() { err = a.stop(err) }()
		if err := a.waitUntil(ctx, "it answered", func() bool {
			_, err := a.client.Status(ctx)
			return err == nil
		}); err != nil {
			return err
		}
		for name, v := range wanted.VirtualServers {
			start := time.Now()
			if _, err := a.client.VirtualServers().Put(ctx, name, v, client.PutOptions{}); err != nil {
				return err
			}
			alone = append(alone, time.Since(start))
			group := spec.RealServerGroup{Servers: map[string]spec.RealServer{}}
			for address, server := range wanted.RealServers[name] {
				group.Servers[address.String()] = server
			}
			start = time.Now()
			if _, err := a.client.RealServerGroups().Put(ctx, name, group, client.PutOptions{}); err != nil {
				return err
			}
			groups = append(groups, time.Since(start))
		}
		return nil
	})
	if err != nil {
		return err
	}
	r.Add(fmt.Sprintf("%d services, through the API: create a service", s.services), bench.Seconds, bench.Bound{Regression: bench.TimeRegression}, bench.Ours(bench.In(alone...)...))
	r.Add(fmt.Sprintf("  add its %d servers as a group", s.servers), bench.Seconds, bench.Bound{Regression: bench.TimeRegression}, bench.Ours(bench.In(groups...)...))
	return nil
}

func measureChange(ctx context.Context, s settings, dir string, r *bench.Report) error {
	wanted := services(s.services, s.servers)
	var took []time.Duration
	_, err := inNamespace(ctx, "change", func(n namespace, k *ipvs.Kernel) (err error) {
		a, err := startAgent(ctx, s.agent, n, dir, desired(wanted, nil))
		if err != nil {
			return err
		}
		defer func() { err = a.stop(err) }()
		if err := a.waitUntil(ctx, "it had written the table", func() bool {
			actual, _, err := k.Read(ctx)
			return err == nil && len(ipvs.Diff(actual, wanted)) == 0
		}); err != nil {
			return err
		}
		keys := wanted.Keys()
		for i := range s.changes {
			service := keys[i*7%len(keys)]
			server := wanted[service].Addresses()[0]
			key := spec.ServerKey{VirtualServer: nameOf(service), Address: server}
			start := time.Now()
			if _, err := a.client.RealServers().Put(ctx, key.String(), spec.RealServer{Weight: 2 + i},
				client.PutOptions{}); err != nil {
				return err
			}
			took = append(took, time.Since(start))
		}
		return nil
	})
	if err != nil {
		return err
	}
	slices.Sort(took)
	what := fmt.Sprintf("one weight among %d services, by the API, read back", s.services)
	r.Add(what, bench.Seconds, bench.Bound{}, bench.Ours(bench.In(took...)...))
	r.Add("  99 % of them within", bench.Seconds, bench.Bound{Below: 0.02}, bench.Ours(took[len(took)*99/100].Seconds()))
	return nil
}
