package daemon

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"
)

// phase is the part of the agent's life in which a task runs. Run starts and stops the phases.
type phase int

const (
	// reconciling tasks must run before a state can be applied. They stop when the traffic has moved away.
	reconciling phase = iota
	// electing is reconciling for VRRP, which hands its VIPs over as it stops.
	electing
	// assisting tasks start with VRRP and stop after it, because they report to the successor until then.
	assisting
	// observing tasks start once the stored state is applied, and stop with the reconciling ones.
	observing
	// draining tasks also start then. They stop last, because the drains of a restart need their leases.
	draining
	// notifying and servingAPI tasks pause during a handover. They outlast the components, whose last events they deliver.
	notifying
	servingAPI
)

// task is a job that runs until its context is done. An error stops the agent.
type task struct {
	phase phase
	name  string
	run   func(context.Context) error
}

type tasks []task

// tasks lists everything that runs in a director that is not degraded.
func (a *Agent) tasks() tasks {
	s := a.sys

	return tasks{
		{reconciling, "run health checks", s.Checker.Run},
		{reconciling, "reconcile the IPVS table", s.Balancer.Run},
		{reconciling, "reconcile the IPVS settings", s.Settings.Run},
		{reconciling, "reconcile the nftables rules", s.Rules.Run},
		{reconciling, "announce anycast addresses", s.Announcer.Run},
		{reconciling, "permit preemptions", s.Gate.Run},

		{electing, "run VRRP", s.Engine.Run},
		{assisting, "sync connections", s.Learner.Run},
		{assisting, "relay adverts", s.Relay.Run},

		{observing, "accept upgrade commands", neverFails(a.upgrader.listenForCommands)},
		{observing, "apply commits", a.applier.Run},
		{observing, "end expired stages", s.Verifier.Run},
		{observing, "exchange database promotions", s.Lineage.Run},
		{observing, "record who served when", s.Tenure.Run},
		{observing, "discover real servers", s.Discovery.Run},
		{observing, "monitor the partners", s.Monitor.Run},
		{observing, "find the paths to the other members", neverFails(s.Members.Run)},
		{observing, "copy missed drains", neverFails(s.Maintenance.Run)},
		{observing, "yield VIPs", s.Yielder.Run},
		{observing, "confirm moves", s.Probation.Run},
		{observing, "pick successors", s.Arbiter.Run},
		{observing, "test the clients' path", s.Witness.Run},
		{observing, "judge real servers", s.RealServers.Run},
		{observing, "probe the neighbors", s.Reach.Run},
		{observing, "find other hosts with a VIP", s.Strangers.Run},
		{observing, "watch the shutdown unit", neverFails(a.watchShutdownUnit)},
		{observing, "log warnings", neverFails(a.reporter.LogWarnings)},

		{draining, "supervise drains", s.Drains.Run},
		{notifying, "deliver events to hooks", s.Hooks.Run},
		{servingAPI, "serve the API", neverFails(s.Listeners.Run)},
	}
}

func neverFails(run func(context.Context)) func(context.Context) error {
	return func(ctx context.Context) error {
		run(ctx)
		return nil
	}
}

// start runs the tasks of a phase in a group.
func (all tasks) start(ctx context.Context, p phase, group *errgroup.Group) {
	for _, t := range all {
		if t.phase != p {
			continue
		}

		group.Go(func() error {
			if err := t.run(ctx); err != nil {
				return fmt.Errorf("%s: %w", t.name, err)
			}
			return nil
		})
	}
}

// startElection runs the electing tasks until ctx is done, and the assisting ones until those have stopped.
func (all tasks) startElection(ctx context.Context, group *errgroup.Group) {
	assistance, stopAssisting := context.WithCancel(context.WithoutCancel(ctx))
	all.start(assistance, assisting, group)

	var election errgroup.Group
	all.start(ctx, electing, &election)
	group.Go(func() error {
		defer stopAssisting()
		return election.Wait()
	})
}

// detach runs the tasks of a phase until stop is called, even after ctx is done. They must not fail. stop waits for them.
func (all tasks) detach(ctx context.Context, p phase) (stop func(cause error)) {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	var group errgroup.Group
	all.start(ctx, p, &group)

	return func(cause error) {
		cancel(cause)
		_ = group.Wait()
	}
}
