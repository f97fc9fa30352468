package vrrp

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Succeed lets instances take over without waiting for their timers. The claims are those that Election has returned for one
// instance or sync group. If one of them has ended since, Succeed does nothing.
func (e *Engine) Succeed(claims map[string]spec.ElectionClaim) {
	e.settleClaims(claims, func(since time.Duration) election.Event { return election.Succeed{Since: since} })
}

// GiveWay is the opposite of Succeed: it withdraws the claims, and lets another director go first.
func (e *Engine) GiveWay(claims map[string]spec.ElectionClaim) {
	e.settleClaims(claims, func(since time.Duration) election.Event { return election.GiveWay{Since: since} })
}

// DoubtSilence withdraws the claims of instances that have left fault, and makes them wait for a whole election.
func (e *Engine) DoubtSilence(claims map[string]spec.ElectionClaim) {
	e.settleClaims(claims, func(since time.Duration) election.Event { return election.Doubt{Since: since} })
}

func (e *Engine) settleClaims(claims map[string]spec.ElectionClaim, verdict func(since time.Duration) election.Event) {
	e.mu.Lock()
	defer e.mu.Unlock()

	l := e.loop
	if l == nil || e.suspended {
		return
	}

	l.Post(func() {
		var claimants []*virtualRouter
		for _, r := range l.routers {
			if claim, named := claims[r.name()]; named && r.machine.Claims(claim.Since.Std()) {
				claimants = append(claimants, r)
			}
		}
		if len(claimants) < len(claims) {
			return
		}

		for _, r := range claimants {
			r.step(l, l.Now(), verdict(claims[r.name()].Since.Std()))
		}
	})
}

// claim is called on the event loop. The hold of any member of a sync group counts, which the state machine does not know.
func (r *virtualRouter) claim() spec.ElectionClaim {
	if r.hold != "" {
		return spec.ElectionClaim{}
	}
	return r.machine.Claim()
}

// successionFacts are those whose changes Config.OnSuccession reports.
type successionFacts struct {
	claim      spec.ElectionClaim
	lastActive netip.Addr
}

func (r *virtualRouter) noteSuccession() {
	facts := successionFacts{r.claim(), r.machine.LastActive()}
	if facts != r.succession {
		r.succession = facts
		r.onSuccession()
	}
}
