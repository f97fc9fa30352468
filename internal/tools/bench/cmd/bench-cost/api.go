package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// rareCheck keeps periodic checks out of the result. Their number is that of the servers times the duration, and both grow.
	rareCheck = `{"interval":"1h","tcp":{"port":80},"require_vip":false}`
	firstPort = 1000

	// aftermath is the time for what an election sets off, and pageTime is how long the page stays open.
	aftermath = 3 * time.Second
	pageTime  = 5 * time.Second

	createInstances = "create the VRRP instances"
	takeOver        = "take over all VIPs"
)

// operation is a step whose CPU time is measured.
type operation struct {
	name string
	run  func() error
}

// measureAPI compares the CPU time of both directors for each operation of the API.
func (c *comparison) measureAPI(ctx context.Context, r *bench.Report) error {
	var all []growth
	add := func(program, agent string, operations func(*site, context.Context, int) []operation) error {
		g, err := measureGrowth(program, c.services, func(services int) (used costs, err error) {
			err = c.withSite(ctx, agent, func(s *site) error {
				used, err = s.measure(operations(s, ctx, services))
				return err
			})
			return used, err
		})
		all = append(all, g)
		return err
	}

	for _, b := range c.builds {
		if err := add(b.name, b.memoryAgent(), (*site).agentOperations); err != nil {
			return err
		}
	}
	if c.withKeepalived {
		if err := add(keepalived+", VRRP only", "", (*site).keepalivedOperations); err != nil {
			return err
		}
	}

	reportGrowth(r, c.services, all)
	return nil
}

// measure runs operations in order. One without a name only prepares the next.
func (s *site) measure(operations []operation) (used costs, _ error) {
	for _, o := range operations {
		before := s.cpu()
		if err := o.run(); err != nil {
			return nil, fmt.Errorf("%s: %w", o.name, err)
		}
		if o.name != "" {
			used = append(used, cost{o.name, s.cpu() - before})
		}
	}
	return used, nil
}

func (s *site) agentOperations(ctx context.Context, services int) []operation {
	instances := services / servicesPerVIP
	get := func(path string) func() error {
		return func() error { return s.call(ctx, s.D1, http.MethodGet, path, "") }
	}
	deleteEach := func(count int, path string) error {
		return times(count, func(n int) error { return s.write(ctx, http.MethodDelete, fmt.Sprintf(path, n), "") })
	}

	return []operation{
		{"", func() error { return s.startAgents(ctx) }},
		{"create the services", func() error {
			return times(services, func(n int) error { return s.putService(ctx, n, firstPort+n, rareCheck) })
		}},
		{createInstances, func() error {
			return errors.Join(times(instances, func(n int) error { return s.putInstance(ctx, n) }), s.awaitElection(ctx, 0, instances))
		}},
		{"status of the cluster", get("/v1/cluster")},
		{"/metrics", get("/metrics")},
		{"doctor", func() error {
			_, _ = s.D1.Command(ctx, "doctor") // it finds that the table is not the kernel's
			return nil
		}},
		{"open status page", func() error { return s.watchPage(ctx) }},
		{takeOver, func() error { return errors.Join(s.D1.Host.Cut(), s.awaitElection(ctx, 1, instances)) }},
		{"", func() error { return errors.Join(s.D1.Host.Restore(), s.awaitElection(ctx, 0, instances)) }},
		{"delete everything", func() error {
			return errors.Join(deleteEach(instances, "/v1/vrrp-instances/vip%d"),
				deleteEach(services, "/v1/virtual-servers/web%d/real-servers"), deleteEach(services, "/v1/virtual-servers/web%d"))
		}},
	}
}

func (s *site) keepalivedOperations(ctx context.Context, services int) []operation {
	instances := services / servicesPerVIP
	return []operation{
		{createInstances, func() error {
			return errors.Join(s.startKeepalived(ctx, instances, ""), s.awaitElection(ctx, 0, instances))
		}},
		{takeOver, func() error { return errors.Join(s.D1.Host.Cut(), s.awaitElection(ctx, 1, instances)) }},
	}
}

// awaitElection returns some time after the director with an index has got all VIPs.
func (s *site) awaitElection(ctx context.Context, winner, instances int) error {
	return errors.Join(awaitVIPs(ctx, s.Directors[winner], instances), lab.Sleep(ctx, aftermath))
}

func (s *site) watchPage(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, pageTime)
	defer cancel()

	err := s.call(ctx, s.D1, http.MethodGet, "/page/live", "")
	if !errors.Is(ctx.Err(), context.DeadlineExceeded) {
		return errors.Join(errors.New("the stream ended early"), err)
	}
	return nil
}

// times calls do until it fails.
func times(count int, do func(n int) error) error {
	for n := range count {
		if err := do(n); err != nil {
			return err
		}
	}
	return nil
}
