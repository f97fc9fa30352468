package planned

import (
	"context"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// rebootPoll is how often a rebooting host reads its partners.
	rebootPoll = 500 * time.Millisecond
	// outageLimit is how long a waiting host may fail its clients. A shorter stall costs them less than its reboot would.
	outageLimit = 10 * time.Second
)

// ForReboot evacuates a host that will return. Its wait postpones that return, so the host remains the last resort for its VIPs
// meanwhile.
func (e Evacuator) ForReboot(ctx context.Context, report func(line string)) error {
	shutdown := &e.sys.Shutdown
	shutdown.Waits.Store(true)
	shutdown.Reboots.Store(true)

	waiting, endWait := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		if partner := e.assistPartners(waiting); partner != "" {
			report("not waiting any longer: the reboot of director " + partner + " waits for this host to return")
			endWait()
		}
	})

	e.evacuate(waiting, report)
	shutdown.Waits.Store(false)
	e.sys.Wake(system.StatusChanged)

	endWait()
	watcher.Wait()
	return ctx.Err()
}

// assistPartners returns a director that waits for this reboot, or "" when the context is done.
func (e Evacuator) assistPartners(ctx context.Context) (awaitedBy string) {
	for goroutine.Sleep(ctx, rebootPoll) {
		review := e.sys.Gate.ReviewReboot(ctx)
		if review.AwaitedBy != "" {
			return review.AwaitedBy
		}

		// The table still decides the preemption.
		for _, name := range review.Rescues {
			_ = e.sys.Engine.EndFailover(name) // an instance that does not run has no failover
		}
	}
	return ""
}

// serveAsLastResort delays a reboot while only this host serves an instance. It reports whether the instance can leave now.
func (e Evacuator) serveAsLastResort(ctx context.Context, name string, report func(string)) (canLeave bool) {
	rebootsAsHolder := e.sys.Shutdown.Reboots.Load() && e.isActive(name)
	if !rebootsAsHolder || !e.isWorthKeeping(ctx, name) || !e.mayGetSuccessor(ctx, name) {
		return false
	}

	report(name + ": serving the VIPs until another director can")
	e.sys.Shutdown.Serving.Add(1)
	e.sys.Wake(system.StatusChanged)
	defer e.sys.Wake(system.StatusChanged)
	defer e.sys.Shutdown.Serving.Add(-1)

	lastServed := time.Now()
	for goroutine.Sleep(ctx, rebootPoll) {
		switch {
		case !e.isActive(name) || e.sys.Gate.HasSuccessor(ctx, name):
			return true
		case e.isWorthKeeping(ctx, name):
			lastServed = time.Now()
		case time.Since(lastServed) >= outageLimit || e.hasStopped(ctx, name):
			return false
		}
	}
	return false
}

// mayGetSuccessor is true for a member that is down, since nothing shows whether it is dead or rebooting.
func (e Evacuator) mayGetSuccessor(ctx context.Context, name string) bool {
	isOnlyMember := e.sys.Store.Desired().Ownerships.Get(spec.KindVRRPInstance, name).HasOneDirector()
	isSeen, someUnreadable := e.sys.Gate.FindOtherMember(ctx, name)

	mayBeUnseen := someUnreadable && !isOnlyMember
	return isSeen || mayBeUnseen && !e.isFilteredFromPartners(ctx)
}

func (e Evacuator) hasStopped(ctx context.Context, name string) bool {
	return rules.MemberOn(e.sys.Snapshots.Recent(ctx).Body, name).HasStopped()
}

// isWorthKeeping is false if this host serves no client, because its wait would only prolong the outage. It is also false for a
// primary database, which no returning replica can succeed.
func (e Evacuator) isWorthKeeping(ctx context.Context, name string) bool {
	own := e.sys.Snapshots.Recent(ctx).Body
	return !rules.MemberOn(own, name).FollowsPrimary() && !e.reporter.ServesNoClient(own, name)
}
