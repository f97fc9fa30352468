package planned

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/report"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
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

// Evacuator prepares for a shutdown of the host, while its services still run. It moves the VIPs that can drain, and returns
// when their connections have finished or cannot finish. The caller sets the deadline. report is called concurrently.
type Evacuator struct {
	sys      *system.System
	reporter *report.Reporter
}

// NewEvacuator returns the Evacuator of a director that has started.
func NewEvacuator(r *report.Reporter) Evacuator { return Evacuator{r.System, r} }

// ForPoweroff evacuates a host that will not return.
func (e Evacuator) ForPoweroff(ctx context.Context, report func(line string)) error {
	e.evacuate(ctx, report)
	return ctx.Err()
}

func (e Evacuator) evacuate(ctx context.Context, report func(string)) {
	// This precedes any read of the partners. Of two hosts that shut down together, at least one thus sees that of the other.
	e.sys.Shutdown.Begun.Store(true)
	e.sys.Wake(system.StatusChanged)

	var groups sync.WaitGroup
	for _, members := range drainingGroups(e.sys.Running()) {
		groups.Go(func() { e.evacuateGroup(ctx, members, report) })
	}
	groups.Wait()
}

// HasDrains reports whether connections can finish here after the VIPs of some instance have left.
func HasDrains(d spec.Desired) bool { return len(drainingGroups(d)) > 0 }

// drainingGroups returns the instances with a drain_timeout above zero. Those of a sync group are together.
func drainingGroups(d spec.Desired) [][]string {
	draining := maps.Clone(d.VRRPInstances)
	maps.DeleteFunc(draining, func(_ string, v spec.VRRPInstance) bool { return v.DrainTimeout == nil || *v.DrainTimeout == 0 })
	return spec.Groups(draining)
}

// evacuateGroup starts over if the VIPs return, because the successor may only have restarted its agent or its service.
func (e Evacuator) evacuateGroup(ctx context.Context, members []string, report func(string)) {
	first := members[0]

	for ctx.Err() == nil {
		if err := e.leave(ctx, first, report); err != nil {
			if e.serveAsLastResort(ctx, first, report) {
				continue
			}
			report(fmt.Sprintf("%s: not waiting for its connections: %v", first, err))
			return
		}

		for _, name := range members {
			e.awaitDrain(ctx, name, report)
		}
		if !e.isActive(first) {
			return
		}
	}
}

// leave fails an instance over. On a backup, that prevents a preemption and waits for a move that is under way.
func (e Evacuator) leave(ctx context.Context, name string, report func(string)) error {
	if !e.isActive(name) {
		return e.sys.Engine.Failover(ctx, name)
	}

	// A failover would wait for an election to show whether a router takes over, although only a partner can pass packets on.
	if !e.readsPartner(ctx) {
		return errors.New("no other director responds")
	}

	report(name + ": moving the VIPs to another director")
	_, err := NewRouters(e.sys).resign(ctx, name, rules.Shutdown)
	return err
}

func (e Evacuator) readsPartner(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, partnerTimeout)
	defer cancel()

	anyResponds := func(others serving.Cluster) bool { return len(others.Unreachable()) < len(others) }
	return anyResponds(e.sys.Directors.OthersUntil(ctx, peers.Current, anyResponds))
}

// awaitDrain returns when an instance has no drain, or one that no successor serves.
func (e Evacuator) awaitDrain(ctx context.Context, name string, report func(string)) {
	var reported time.Time
	for e.sys.Drains.Serves(name) {
		if open := e.sys.Drains.Status(name).Connections; time.Since(reported) >= progressInterval {
			report(fmt.Sprintf("%s: waiting for its connections to finish (%d open)", name, open))
			reported = time.Now()
		}
		if !goroutine.Sleep(ctx, evacuationPoll) {
			return
		}
	}

	switch d := e.sys.Drains.Status(name); {
	case reported.IsZero():
	case d.Phase == spec.VIPDrained:
		report(name + ": no connection is left")
	case d.Reason != "":
		report(name + ": its connections cannot finish: " + d.Reason)
	}
}

func (e Evacuator) isActive(name string) bool {
	status, _ := e.sys.Engine.InstanceStatus(name)
	return status.State == spec.InstanceActive
}
