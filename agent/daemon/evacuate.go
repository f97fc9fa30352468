package daemon

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/process"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	evacuationPoll = 100 * time.Millisecond
	partnerTimeout = 2 * time.Second
	// progressInterval is the time between two reports on one drain.
	progressInterval = 5 * time.Second
)

// Evacuate prepares for a shutdown of the host, while its services still run. It moves the VIPs that can drain, and returns
// when their connections have finished or cannot finish. The caller sets the deadline. report is called concurrently.
func (a *Agent) Evacuate(ctx context.Context, report func(line string)) error {
	if err := a.canEvacuate(); err != nil {
		return err
	}

	a.evacuate(ctx, report)
	return ctx.Err()
}

func (a *Agent) canEvacuate() error {
	if err := a.sys.Store.Degraded(); err != nil {
		return fmt.Errorf("the director is degraded: %w", err)
	}
	select {
	case <-a.started:
		return nil
	default:
		return errors.New("the agent is still starting")
	}
}

func (a *Agent) evacuate(ctx context.Context, report func(string)) {
	// This precedes any read of the partners. Of two hosts that shut down together, at least one thus sees that of the other.
	a.sys.Shutdown.Begun.Store(true)
	a.invalidateSnapshot()

	var groups sync.WaitGroup
	for _, members := range drainingGroups(a.sys.Running()) {
		groups.Go(func() { a.evacuateGroup(ctx, members, report) })
	}
	groups.Wait()
}

// watchShutdownUnit works until the context is done. The unit evacuates no agent outside lvs-agent.service.
func (a *Agent) watchShutdownUnit(ctx context.Context) {
	if a.sys.Host.Units == nil || !process.InAgentService() {
		return
	}

	a.sys.ShutdownUnit.Run(ctx, a.sys.Host.Units, func() bool {
		canDrain := len(a.sys.Partners.Known()) > 0 && len(drainingGroups(a.sys.Running())) > 0
		return canDrain && !a.sys.Shutdown.Begun.Load()
	})
}

// drainingGroups returns the instances with a drain_timeout above zero. Those of a sync group are together.
func drainingGroups(d spec.Desired) [][]string {
	draining := maps.Clone(d.VRRPInstances)
	maps.DeleteFunc(draining, func(_ string, v spec.VRRPInstance) bool { return v.DrainTimeout == nil || *v.DrainTimeout == 0 })
	return spec.Groups(draining)
}

// evacuateGroup starts over if the VIPs return, because the successor may only have restarted its agent or its service.
func (a *Agent) evacuateGroup(ctx context.Context, members []string, report func(string)) {
	first := members[0]

	for ctx.Err() == nil {
		if err := a.leave(ctx, first, report); err != nil {
			if a.serveAsLastResort(ctx, first, report) {
				continue
			}
			report(fmt.Sprintf("%s: not waiting for its connections: %v", first, err))
			return
		}

		for _, name := range members {
			a.awaitDrain(ctx, name, report)
		}
		if !a.isActive(first) {
			return
		}
	}
}

// leave fails an instance over. On a backup, that prevents a preemption and waits for a move that is under way.
func (a *Agent) leave(ctx context.Context, name string, report func(string)) error {
	if !a.isActive(name) {
		return a.sys.Engine.Failover(ctx, name)
	}

	// A failover would wait for an election to show whether a router takes over, although only a partner can pass packets on.
	if !a.readsPartner(ctx) {
		return errors.New("no other director responds")
	}

	report(name + ": moving the VIPs to another director")
	_, err := routers{a}.resign(ctx, name, rules.Shutdown)
	return err
}

func (a *Agent) readsPartner(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, partnerTimeout)
	defer cancel()

	anyResponds := func(others serving.Cluster) bool { return len(others.Unreachable()) < len(others) }
	return anyResponds(a.directors.OthersUntil(ctx, peers.Current, anyResponds))
}

// awaitDrain returns when an instance has no drain, or one that no successor serves.
func (a *Agent) awaitDrain(ctx context.Context, name string, report func(string)) {
	var reported time.Time
	for a.sys.Drains.Serves(name) {
		if open := a.sys.Drains.Status(name).Connections; time.Since(reported) >= progressInterval {
			report(fmt.Sprintf("%s: waiting for its connections to finish (%d open)", name, open))
			reported = time.Now()
		}
		if !goroutine.Sleep(ctx, evacuationPoll) {
			return
		}
	}

	switch d := a.sys.Drains.Status(name); {
	case reported.IsZero():
	case d.Phase == spec.VIPDrained:
		report(name + ": no connection is left")
	case d.Reason != "":
		report(name + ": its connections cannot finish: " + d.Reason)
	}
}

func (a *Agent) isActive(name string) bool {
	status, _ := a.sys.Engine.InstanceStatus(name)
	return status.State == spec.InstanceActive
}
