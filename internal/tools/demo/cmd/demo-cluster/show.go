package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// show builds the site, and runs the events in order.
func show(ctx context.Context, events []event) (err error) {
	dir, err := os.MkdirTemp("", "lvs-demo-")
	if err != nil {
		return err
	}
	defer func() { _ = os.RemoveAll(dir) }()
	began := time.Now()
	fmt.Println("Six directors, each with its own kernel, a router (FRR), four real servers, and a client behind the router")
	s, err := newSite(ctx, dir)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, s.close()) }()
	defer func() {
		if err != nil && ctx.Err() == nil {
			fmt.Fprintf(os.Stderr, "\n%v\n\nDiagnosis:\n", err)
			fmt.Fprint(os.Stderr, s.diagnose(ctx))
		}
	}()
	if err := s.begin(ctx); err != nil {
		return err
	}
	if err := lab.GoFirst(); err != nil {
		fmt.Println("Other load on this host affects the figures:", err)
	}
	routes, err := s.router.Output(ctx, "ip", "route", "show", s.cluster.address.String())
	if err != nil {
		return err
	}
	fmt.Printf("The router has:\n%s\nThe client holds %d connections to %s (cluster) and as many to %s (pair), and makes a new one every %s to each\n"+
		"(up to %s apart while this host is overloaded)\n\n",
		routes, held, s.cluster.address, s.pair.address, probeInterval, maxProbeInterval)
	watching, stop := context.WithCancel(ctx)
	defer stop()
	if err := both(s, func(g *group) error { return g.watch(watching) }); err != nil {
		return err
	}

	fmt.Printf("%-52s   %-27s   %s\n", "", "three directors by BGP", "a pair by VRRP")
	fmt.Printf("%-52s   %9s %7s %9s   %9s %7s %9s\n", "", "broken", "failed", "gap", "broken", "failed", "gap")
	for _, e := range events {
		// Each event starts from the state that the previous one left, so the first failure aborts the run.
		if err := s.runEvent(ctx, e); err != nil {
			return err
		}
	}
	fmt.Printf("\nbroken: connections that the client held. failed: new ones. gap: the longest time between responses to new ones.\n"+
		"The demo took %s.\n", time.Since(began).Round(time.Second))
	return nil
}

// runEvent runs an event on the cluster and the pair, and prints what the client saw. It returns an error if the cluster misbehaved.
func (s *site) runEvent(ctx context.Context, e event) error {
	var cluster, pair result
	err := both(s, func(g *group) (err error) {
		switch {
		case g == s.cluster:
			cluster, err = g.measure(ctx, e.cluster)
		case e.pair != nil:
			pair, err = g.measure(ctx, e.pair)
		}
		return err
	})
	if err != nil {
		return fmt.Errorf("%s: %w", e.title, err)
	}
	beside := ""
	if e.pair != nil {
		beside = pair.String()
	}
	fmt.Printf("%-52s   %s   %s\n", e.title, cluster, beside)
	if len(cluster.others) > 0 {
		return fmt.Errorf("%s: %d connections broke: %w", e.title, len(cluster.others), errors.Join(cluster.others...))
	}
	if cluster.failed > 0 && !e.mayFail {
		return fmt.Errorf("%s: %d new connections failed: %s", e.title, cluster.failed, cluster.causes)
	}
	return nil
}

// both calls do for the cluster and the pair concurrently.
func both(s *site, do func(*group) error) error {
	var all errgroup.Group
	for _, g := range []*group{s.cluster, s.pair} {
		all.Go(func() error { return do(g) })
	}
	return all.Wait()
}

// begin boots the VMs, starts the agents, and applies both configurations.
func (s *site) begin(ctx context.Context) error {
	if err := both(s, func(g *group) error { return g.run(ctx, step{"boot the directors", boot}) }); err != nil {
		return err
	}
	fmt.Println("terraform apply of examples/anycast, and of a VRRP pair")
	return both(s, func(g *group) error {
		ready := hops("d1", "d2", "d3")
		if g == s.pair {
			ready = leads("p1")
		}
		return g.run(ctx, step{"terraform apply", terraformApply}, ready)
	})
}

// boot powers on the VMs of a group and starts their agents.
func boot(ctx context.Context, g *group) error {
	var booting errgroup.Group
	for name, d := range g.directors {
		booting.Go(func() error {
			if err := d.PowerOn(ctx); err != nil {
				return err
			}
			err := d.prepare(ctx, gateway)
			if err == nil && name != "d4" { // which joins later
				err = d.start(ctx)
			}
			return err
		})
	}
	return booting.Wait()
}
