package check

import (
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Rival is another database that could be promoted while the role of a checked one cannot be verified: another real
// server of its virtual server, or the database on another director.
type Rival struct {
	// Name is for messages, such as "real server 192.0.2.21:5432".
	Name string
	// Unknown is why there are no facts about it, or "".
	Unknown string
	Healthy bool
	Check   spec.CheckFacts
	// WasPrimary is set if its director has last seen it as a primary.
	WasPrimary bool
}

// roleDoubt is why a role that cannot be verified does not stand. The zero value means that it does.
//
// With a mere doubt, inconclusive rounds count toward fall. A known promotion makes the target unhealthy immediately.
type roleDoubt struct {
	reason string
	// promoted is set if another server is known to have taken the role. Otherwise that only cannot be ruled out.
	promoted bool
}

func (d roleDoubt) exists() bool { return d.reason != "" }

// strongestDoubt returns the doubt about a role that was last verified some time ago: a known promotion, or else the
// first doubt of any kind.
func strongestDoubt(last conclusiveRound, now time.Time, rivals []Rival) (strongest roleDoubt) {
	if last.stopped {
		strongest.reason = "the server may have another role after its restart"
	}

	for _, rival := range rivals {
		doubt := rival.doubt(now.Sub(last.at))
		if doubt.promoted {
			return doubt
		}

		// In pause mode, Patroni promotes no rival by itself, so one that cannot be seen is no reason to give up the role.
		if !strongest.exists() && !last.paused {
			strongest = doubt
		}
	}
	return strongest
}

// doubt returns the doubt that the rival casts on a role that has been unverified for some time. It is the zero value if
// the rival cannot have gained the role meanwhile.
func (r Rival) doubt(unverifiedFor time.Duration) roleDoubt {
	// Both times are from the clock of the rival's director, so that clocks need not agree.
	hadRoleBefore := r.Healthy && r.Check.At.Sub(r.Check.Changed) >= unverifiedFor
	stillServes := r.Check.Passed || r.Check.Full

	switch {
	case r.Unknown != "":
		return r.possiblePromotion(r.Unknown)

	case r.Check.At.IsZero():
		return r.possiblePromotion(notYet)

	case hadRoleBefore && stillServes:
		// Several servers accept writes, and a peak may fill all of them.
		return roleDoubt{}

	case r.Check.Passed:
		return roleDoubt{reason: r.Name + " has been promoted", promoted: true}

	case r.Check.Inconclusive:
		// A change that breaks the check's login replicates to the rival, and would hide its promotion too.
		return r.possiblePromotion(r.Check.Reason)

	case r.Check.Standby, r.Check.Stopped:
		return roleDoubt{}
	}

	// A server that times out may only be cut off from this director.
	return r.possiblePromotion(r.Check.Reason)
}

func (r Rival) possiblePromotion(why string) roleDoubt {
	return roleDoubt{reason: fmt.Sprintf("%s may have been promoted (%s)", r.Name, why)}
}

// rivalsOf returns the other checked servers of a real server's virtual server, in order. The caller holds the lock.
func (c *Checker) rivalsOf(t *target, now time.Time) []Rival {
	var others []*target
	for _, other := range c.servers[t.id.server.VirtualServer] {
		if other != t && other.want != nil {
			others = append(others, other)
		}
	}
	slices.SortFunc(others, compareTargets)

	rivals := make([]Rival, len(others))
	for i, other := range others {
		rivals[i] = other.asRival(now)
	}
	return rivals
}

func (t *target) asRival(now time.Time) Rival {
	return Rival{Name: "real server " + t.id.server.Address.String(), Healthy: t.counter.health == spec.Healthy, Check: t.facts(now)}
}

// lateRivalsTimeout ends a query of the partners before the round counts as stuck.
const lateRivalsTimeout = stuckGrace * 3 / 4

// readRivals queries the partners about each check script of a series that claims a role. The caller does not hold the lock.
func (c *Checker) readRivals(ctx context.Context, s *series) map[string][]Rival {
	c.mu.Lock()
	var scripts []string
	for _, t := range s.targets {
		if t.id.isScript() && t.claimsRole() {
			scripts = append(scripts, t.id.script)
		}
	}
	c.mu.Unlock()

	// A query that a pooler has queued uses up the round's time, which must not make the partners look unreachable.
	if probe.IsExpired(ctx.Err()) {
		var cancel context.CancelFunc
		ctx, cancel = probe.WithTimeout(context.WithoutCancel(ctx), lateRivalsTimeout)
		defer cancel()
	}

	rivals := map[string][]Rival{}
	for _, name := range scripts {
		rivals[name] = c.rivals(ctx, name)
	}
	return rivals
}

// reviewRole updates the doubt about a claimed role, before the target records a result that hides the role. The
// caller holds the lock.
func (c *Checker) reviewRole(t *target, r result) {
	hasRoleToKeep := t.claimsRole() && t.lastConclusive.exists()
	if !r.hidesRole() || !hasRoleToKeep {
		return
	}

	if r.Patroni.Demoted {
		t.roleDoubt = roleDoubt{reason: "Patroni has demoted it", promoted: true}
		return
	}

	if t.id.isScript() {
		t.roleDoubt = t.trackerDoubt(r, r.at, r.rivals[t.id.script])
	} else {
		t.roleDoubt = strongestDoubt(t.lastConclusive, r.at, c.rivalsOf(t, r.at))
	}
}

// supersede fails the real servers that only keep their role, when another server of their virtual server starts to
// pass. Waiting for their next round would send clients to both. The caller holds the lock.
func (c *Checker) supersede(promoted *target, now time.Time, changes *healthChanges) {
	for _, t := range c.servers[promoted.id.server.VirtualServer] {
		if !t.keepsRole() {
			continue
		}

		doubt := promoted.asRival(now).doubt(now.Sub(t.lastConclusive.at))
		if doubt.promoted {
			t.loseRole(doubt, now)
			changes.add(t.id)
		}
	}
}

// loseRole makes a target that has kept its role unhealthy, between two of its rounds.
func (t *target) loseRole(doubt roleDoubt, now time.Time) {
	t.roleDoubt = doubt
	t.healthKept = false
	t.reason = t.failureReason(t.last)

	t.counter = t.counter.decided(spec.Unhealthy)
	t.changed = now
	t.flaps = t.flaps.add(now)
}

// Demoted reports whether a check script fails because its database must take no more writes, although it is no replica yet.
func (c *Checker) Demoted(script string) bool {
	c.mu.Lock()
	defer c.mu.Unlock()

	t, known := c.scripts[script]
	if !known || t.counter.health != spec.Unhealthy {
		return false
	}
	return t.last.Patroni.Demoted || t.roleDoubt.promoted
}

// checksDatabase reports whether the round logs in to the database of a real server.
func (r round) checksDatabase() bool {
	if r.server == nil {
		return false
	}
	return r.server.PostgreSQL != nil || r.server.MySQL != nil || r.server.Redis != nil
}
