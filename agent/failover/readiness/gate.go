// Package readiness decides every voluntary move of a VIP by one ranking: preemption, yielding, failover and BGP
// announcements. It never delays a takeover from a failed director. docs/decisions/readiness.md has the design.
package readiness

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// A waiting candidate is judged again after a tenth of its wait so far, within these limits.
	minPoll, maxPoll = 250 * time.Millisecond, 5 * time.Second
	dampedPoll       = time.Second
	// queryTimeout is less than a backup waits with the default advertisement interval.
	queryTimeout = 2 * time.Second
)

// Candidates are the VRRP instances that want to preempt, or the anycast addresses that want their first announcement.
type Candidates struct {
	// Waiting returns them, with the time that each has waited.
	Waiting func() map[string]time.Duration
	// SetReadiness sets the reason that a candidate must keep waiting, or "".
	SetReadiness func(name, reason string)
}

// Config is what a Gate needs.
type Config struct {
	Sources
	Instances, Addresses Candidates
	// VetoPreemption is the method of vrrp.Engine.
	VetoPreemption func(instance, reason string)
	// ExpectMove is the method of connsync.Learner.
	ExpectMove func() (left time.Duration)
	// Scripts reads the positions of the databases, which change too often to be in a snapshot.
	Scripts func(context.Context) ScriptStatuses
	// BlockingHook is the method BlocksTakeover of hook.Hooks.
	BlockingHook func(instance string) string
	// Ruled is called when the result of Ruling changes. isNew means that another rule applies than before.
	Ruled func(instance string, r spec.Ruling, isNew bool)
}

// Gate judges the candidates. It does no work while there are none.
//
// It also tracks a director's first apply, which begins with a write to an empty director. Each further write extends it,
// and it ends after rules.MaxBusy without one.
type Gate struct {
	Config
	wake chan struct{}
	// These belong to Run.
	streaks  streaks
	backlogs backlogs

	// The Yielder and requests use these too.
	holdDowns  holdDowns
	rulings    rulings
	successors successors

	// mu guards empty and filled.
	mu sync.Mutex
	// empty means that the director has no real server. filled is the last write of its first apply.
	empty  bool
	filled time.Time
}

// New returns a Gate that does nothing before Run.
func New(c Config) *Gate { return &Gate{Config: c, wake: make(chan struct{}, 1)} }

// Trigger signals that a verdict may have changed. It does not block.
func (g *Gate) Trigger() {
	goroutine.Wake(g.wake)
}

// NoteServices takes each new desired state. written means that a virtual server or its real servers have changed.
func (g *Gate) NoteServices(d spec.Desired, written bool) {
	g.mu.Lock()
	defer g.mu.Unlock()

	inFirstApply := g.empty || time.Since(g.filled) < rules.MaxBusy
	if written && inFirstApply {
		g.filled = time.Now()
	}

	g.empty = true
	for range d.RealServers.All() {
		g.empty = false
		break
	}
}

func (g *Gate) sinceFilled() time.Duration {
	g.mu.Lock()
	defer g.mu.Unlock()
	return time.Since(g.filled)
}

// Run works until the context is done.
func (g *Gate) Run(ctx context.Context) error {
	for {
		var poll <-chan time.Time
		if again := g.judge(ctx); again > 0 {
			poll = time.After(again)
		}

		select {
		case <-ctx.Done():
			return nil
		case <-g.wake:
		case <-poll:
		}
	}
}

// judge evaluates all candidates, and returns when to do so again, or 0.
func (g *Gate) judge(ctx context.Context) (again time.Duration) {
	g.streaks.nextRound()
	instances, addresses := g.Instances.Waiting(), g.Addresses.Waiting()
	if len(instances)+len(addresses) == 0 {
		g.publish(spec.InstanceBackup, nil)
		return 0
	}

	f := g.facts(ctx)
	f.sinceFilled, f.holdDowns, f.blockingHook = g.sinceFilled(), &g.holdDowns, g.BlockingHook
	f.lasted = func(c condition) time.Duration { return g.streaks.observe(c, time.Now()) }
	f.lagging = g.backlogs.measure(ctx, f, slices.Collect(maps.Keys(instances)), g.Scripts)

	return min(g.judgeInstances(f, instances), g.judgeAddresses(f, addresses))
}

// judgeInstances sets the readiness of the instances that want to preempt, and returns when to do so again.
func (g *Gate) judgeInstances(f facts, waiting map[string]time.Duration) (again time.Duration) {
	decisions := map[string]rules.Decision{}
	blockedGroups := map[string]bool{}
	for name, waited := range waiting {
		decisions[name] = f.preemption(name, waited)
		if group := f.own.VRRPInstances[name].Spec.SyncGroup; group != "" && decisions[name].Outcome != rules.Move {
			blockedGroups[group] = true
		}
	}

	g.publish(spec.InstanceBackup, decisions)

	again = maxPoll
	for name, waited := range waiting {
		d := decisions[name]
		reason := obstacleIn(d)

		// A sync group moves as a whole, so its move is announced only once all of its instances are ready.
		moves := reason == "" && !blockedGroups[f.own.VRRPInstances[name].Spec.SyncGroup]
		if moves && !d.Urgent {
			left := g.ExpectMove()
			if left > 0 {
				reason = "the active director is handing over its newest connections"
				again = minPoll
			}
		}

		if d.Veto {
			g.VetoPreemption(name, reason)
		} else {
			g.Instances.SetReadiness(name, reason)
		}
		again = min(again, max(minPoll, waited/10))

		// No event reports the failure of the holder that lifts the damping.
		if d.Rule == spec.RuleDamped {
			again = min(again, dampedPoll)
		}
	}

	return again
}

// judgeAddresses sets the readiness of the anycast addresses that want to be announced, and returns when to do so again.
func (g *Gate) judgeAddresses(f facts, waiting map[string]time.Duration) (again time.Duration) {
	again = maxPoll
	for name, waited := range waiting {
		g.Addresses.SetReadiness(name, f.announcementObstacle(name, waited))

		// Poll more often than for VRRP, because no protocol reports that the other directors have failed.
		again = min(again, max(minPoll, waited/60))
	}

	return again
}
