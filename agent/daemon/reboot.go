package daemon

import (
	"context"
	"sync"
	"time"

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

// EvacuateForReboot is Evacuate for a host that will return. Its wait postpones that return, so the host remains the last resort
// for its VIPs meanwhile.
func (a *Agent) EvacuateForReboot(ctx context.Context, report func(line string)) error {
	if err := a.canEvacuate(); err != nil {
		return err
	}

	shutdown := &a.sys.Shutdown
	shutdown.Waits.Store(true)
	shutdown.Reboots.Store(true)

	waiting, endWait := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		if partner := a.assistPartners(waiting); partner != "" {
			report("not waiting any longer: the reboot of director " + partner + " waits for this host to return")
			endWait()
		}
	})

	a.evacuate(waiting, report)
	shutdown.Waits.Store(false)
	a.invalidateSnapshot()

	endWait()
	watcher.Wait()
	return ctx.Err()
}

// assistPartners returns a director that waits for this reboot, or "" when the context is done.
func (a *Agent) assistPartners(ctx context.Context) (awaitedBy string) {
	for goroutine.Sleep(ctx, rebootPoll) {
		review := a.sys.Gate.ReviewReboot(ctx)
		if review.AwaitedBy != "" {
			return review.AwaitedBy
		}

		// The table still decides the preemption.
		for _, name := range review.Rescues {
			_ = a.sys.Engine.EndFailover(name) // an instance that does not run has no failover
		}
	}
	return ""
}

// serveAsLastResort delays a reboot while only this host serves an instance. It reports whether the instance can leave now.
func (a *Agent) serveAsLastResort(ctx context.Context, name string, report func(string)) (canLeave bool) {
	rebootsAsHolder := a.sys.Shutdown.Reboots.Load() && a.isActive(name)
	if !rebootsAsHolder || !a.isWorthKeeping(ctx, name) || !a.mayGetSuccessor(ctx, name) {
		return false
	}

	report(name + ": serving the VIPs until another director can")
	a.sys.Shutdown.Serving.Add(1)
	a.invalidateSnapshot()
	defer a.invalidateSnapshot()
	defer a.sys.Shutdown.Serving.Add(-1)

	lastServed := time.Now()
	for goroutine.Sleep(ctx, rebootPoll) {
		switch {
		case !a.isActive(name) || a.sys.Gate.HasSuccessor(ctx, name):
			return true
		case a.isWorthKeeping(ctx, name):
			lastServed = time.Now()
		case time.Since(lastServed) >= outageLimit || a.hasStopped(ctx, name):
			return false
		}
	}
	return false
}

// mayGetSuccessor is true for a member that is down, since nothing shows whether it is dead or rebooting.
func (a *Agent) mayGetSuccessor(ctx context.Context, name string) bool {
	isOnlyMember := a.sys.Store.Desired().Ownerships.Get(spec.KindVRRPInstance, name).HasOneDirector()
	isSeen, someUnreadable := a.sys.Gate.FindOtherMember(ctx, name)

	mayBeUnseen := someUnreadable && !isOnlyMember
	return isSeen || mayBeUnseen && !a.isFilteredFromPartners(ctx)
}

func (a *Agent) hasStopped(ctx context.Context, name string) bool {
	return rules.MemberOn(a.snapshots.Recent(ctx).Body, name).HasStopped()
}

// isWorthKeeping is false if this host serves no client, because its wait would only prolong the outage. It is also false for a
// primary database, which no returning replica can succeed.
func (a *Agent) isWorthKeeping(ctx context.Context, name string) bool {
	own := a.snapshots.Recent(ctx).Body
	return !rules.MemberOn(own, name).FollowsPrimary() && !a.reporter.ServesNoClient(own, name)
}
