package check

import (
	"context"
	"fmt"
	"slices"
	"time"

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
}

// objection is why a role that cannot be verified does not stand. The zero value means that it does.
type objection struct {
	reason string
	// promoted is set if another server is known to have taken the role, and not only cannot be ruled out.
	promoted bool
}

// objectionTo returns the strongest objection to a role that was last verified some time ago.
func objectionTo(last verdict, now time.Time, rivals []Rival) (strongest objection) {
	if last.stopped {
		strongest.reason = "the server may have another role after its restart"
	}

	for _, rival := range rivals {
		switch o := rival.objection(now.Sub(last.at)); {
		case o.promoted:
			return o
		case strongest.reason == "":
			strongest = o
		}
	}
	return strongest
}

// objection returns the zero value if the rival cannot have gained the role within some time.
func (r Rival) objection(within time.Duration) objection {
	// Both times are from the clock of the rival's director, so that clocks need not agree.
	hadRoleBefore := r.Healthy && r.Check.At.Sub(r.Check.Changed) >= within

	unknown := func(why string) objection {
		return objection{reason: fmt.Sprintf("%s may have been promoted (%s)", r.Name, why)}
	}

	switch {
	case r.Unknown != "":
		return unknown(r.Unknown)
	case r.Check.At.IsZero():
		return unknown(notYet)
	case hadRoleBefore && (r.Check.Passed || r.Check.Full):
		return objection{} // several servers accept writes, and a peak may fill all of them
	case r.Check.Passed:
		return objection{reason: r.Name + " has been promoted", promoted: true}
	case r.Check.Inconclusive:
		return unknown(r.Check.Reason) // a broken login replicates
	case r.Check.Standby, r.Check.Stopped:
		return objection{}
	}
	return unknown(r.Check.Reason) // a server that times out may only be cut off from this director
}

// rivalsOf returns the other checked servers of a real server's virtual server, in order. The caller holds the lock.
func (c *Checker) rivalsOf(t *target, now time.Time) []Rival {
	var others []*target
	for _, other := range c.servers[t.id.server.VirtualServer] {
		if other != t && other.want != nil {
			others = append(others, other)
		}
	}
	slices.SortFunc(others, func(a, b *target) int { return a.id.compare(b.id) })

	rivals := make([]Rival, len(others))
	for i, other := range others {
		rivals[i] = other.asRival(now)
	}
	return rivals
}

func (t *target) asRival(now time.Time) Rival {
	return Rival{Name: "real server " + t.id.server.Address.String(), Healthy: t.counter.health == spec.Healthy, Check: t.facts(now)}
}

// readRivals asks the other directors about each passing check script of a series. The caller does not hold the lock.
func (c *Checker) readRivals(ctx context.Context, s *series) map[string][]Rival {
	c.mu.Lock()
	var scripts []string
	for _, t := range s.targets {
		if t.id.script != "" && t.counter.health == spec.Healthy {
			scripts = append(scripts, t.id.script)
		}
	}
	c.mu.Unlock()

	rivals := map[string][]Rival{}
	for _, name := range scripts {
		rivals[name] = c.rivals(ctx, name)
	}
	return rivals
}

// reviewRole decides whether a healthy target may keep its role after a round. The caller holds the lock.
func (c *Checker) reviewRole(t *target, r result) {
	roleIsHidden := r.inconclusive != nil && r.inconclusive.hidesRole
	if !roleIsHidden || t.counter.health != spec.Healthy || t.verdict.at.IsZero() {
		return
	}

	rivals := r.rivals[t.id.script]
	if t.id.script == "" {
		rivals = c.rivalsOf(t, r.at)
	}
	t.objection = objectionTo(t.verdict, r.at, rivals)
}

// supersede fails the real servers that only keep their role, when another server of their virtual server starts to
// pass. Waiting for their next round would send clients to both. The caller holds the lock.
func (c *Checker) supersede(promoted *target, now time.Time, changes *healthChanges) {
	for _, t := range c.servers[promoted.id.server.VirtualServer] {
		if !t.keepsRole() {
			continue
		}
		if o := promoted.asRival(now).objection(now.Sub(t.verdict.at)); o.promoted {
			t.loseRole(o, now)
			changes.add(t.id)
		}
	}
}

// loseRole makes a target that has kept its role unhealthy, between two of its rounds.
func (t *target) loseRole(o objection, now time.Time) {
	t.objection, t.kept = o, false
	t.reason = t.failureReason(t.last)
	t.counter = t.counter.decided(spec.Unhealthy)
	t.changed, t.flaps = now, t.flaps.add(now)
}

// checksDatabase reports whether the round logs in to the database of a real server.
func (r round) checksDatabase() bool {
	return r.server != nil && (r.server.PostgreSQL != nil || r.server.MySQL != nil || r.server.Redis != nil)
}
