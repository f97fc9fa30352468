package model

import (
	"errors"
	"os"
	"slices"
	"strings"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// atomicPeerChange is the mechanism without which a change of a VRRP instance can stop halfway.
const atomicPeerChange = "an atomic change of VRRP peers"

// withoutHalfwayCosts returns an observation without what follows from a change of a VRRP instance that has stopped halfway.
// It judges each request, because a violation describes only its first loss, behind which another outage could hide.
func (s situation) withoutHalfwayCosts(o observation) observation {
	var twoHolders, noHolder periods

	// A hold ends without the repair if it expires or the agent restarts. Until then, nothing replaces a holder that leaves.
	if strings.Contains(s.output, "Backups Are Held Back") {
		twoHolders = append(twoHolders, o.unfinished)
		noHolder = append(noHolder, o.unfinishedDuring(exits)...)
	}

	// A move adds the VIP to the new instance first, so the VIP always has a holder.
	if s.transition.MovesVIP() {
		twoHolders = append(twoHolders, s.betweenWrites(o)...)
	}

	// A replacement destroys the old instance first, except on a director that misses the destroy.
	if strings.Contains(s.output, "so Terraform replaces the instance") {
		twoHolders = append(twoHolders, s.betweenWrites(o)...)
		noHolder = append(noHolder, s.betweenWrites(o)...)
	}

	wasSplit := slices.ContainsFunc(o.splits, twoHolders.contain)
	o.splits = slices.DeleteFunc(slices.Clone(o.splits), twoHolders.contain)
	o.losses = slices.DeleteFunc(slices.Clone(o.losses), func(l loss) bool {
		// Clients alternate between two holders, and each resets the connections that it has not learned from the other.
		unsynced := l.usage == young || !o.synced
		if l.isReset() {
			return wasSplit && unsynced && twoHolders.contain(l.at)
		}
		return l.findsNoHolder() && noHolder.contain(l.at)
	})
	return o
}

// betweenWrites returns when a change of two instances may have reached only one: until the repair if the apply has stopped,
// and otherwise while a fault makes it wait.
func (s situation) betweenWrites(o observation) periods {
	stopped := s.step.Event == edit.Killed || strings.Contains(s.output, "Error: ") || asksForAnotherApply.MatchString(s.output)
	if stopped {
		return periods{o.unfinished}
	}
	return o.unfinishedDuring(obstacles)
}

// unfinishedDuring returns when some kinds of faults, or the recovery from them, coincide with the unfinished change.
func (o observation) unfinishedDuring(kinds []edit.FaultKind) (all periods) {
	for _, e := range ofKinds(o.episodes, kinds...) {
		all = append(all, period{max(e.from, o.unfinished.from), min(e.to+o.recovery, o.unfinished.to)})
	}
	return all
}

// findsNoHolder reports whether a request may have reached no director with the VIP. Only the simulation gives the reason for
// a timeout.
func (l loss) findsNoHolder() bool {
	return abandoned.MatchString(l.err.Error()) || errors.Is(l.err, os.ErrDeadlineExceeded) || errors.Is(l.err, syscall.EHOSTUNREACH)
}
