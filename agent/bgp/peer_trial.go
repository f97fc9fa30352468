package bgp

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// trialTimeout bounds the wait for a session or a first check result. It leaves the speaker time to find a reason.
	trialTimeout = 15 * time.Second
	// settleTime is how long a new session must stay up, so that the router has accepted and installed its routes.
	settleTime = time.Second
	trialPoll  = 50 * time.Millisecond
	// trialPeer names a session that runs alongside the one it will replace. It is not a valid object name.
	trialPeer = "(trial)"
)

// TryPeer verifies a new or changed peer before it is stored. If the change restarts established sessions that carry
// addresses, TryPeer probes the router, then applies the change in memory and waits for the new sessions. If that fails, it
// restores the previous sessions and returns a *spec.Regression, or the error of ctx.
//
// After a success the change stays in effect until done is called, which the caller does after Set.
func (a *Announcer) TryPeer(ctx context.Context, name string, candidate spec.BGPPeer) (done func(), err error) {
	a.awaitConfirmation(ctx)
	if _, atRisk := a.sessionsAtRisk(name, candidate); len(atRisk) == 0 {
		return func() {}, nil
	}

	select {
	case a.trialSlot <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}

	// A trial that ran during the wait may have changed the sessions.
	peers, atRisk := a.sessionsAtRisk(name, candidate)
	end := func() {
		a.setTrial(nil)
		<-a.trialSlot
	}

	if err := a.runTrial(ctx, peerTrial{name: name, candidate: candidate}, peers, atRisk); err != nil {
		end()
		// The caller may turn to another director next. If a session stays down, the status reports why.
		_ = a.awaitSessions(ctx, atRisk)
		return nil, cmp.Or(ctx.Err(), err)
	}
	return end, nil
}

// sessionsAtRisk returns the current peers, and the names of the working ones that the change would restart.
func (a *Announcer) sessionsAtRisk(name string, candidate spec.BGPPeer) (peers map[string]spec.BGPPeer, atRisk []string) {
	a.passing.Lock()
	defer a.passing.Unlock()

	peers = a.inForce.BGPPeers
	sessions := a.Speaker.Peers()
	carriesNothing := func(peer string) bool {
		return !sessions[peer].Established || len(a.inForce.Advertisers(peer)) == 0
	}
	return peers, slices.DeleteFunc(spec.SessionsReset(peers, name, candidate), carriesNothing)
}

func (a *Announcer) runTrial(ctx context.Context, t peerTrial, peers map[string]spec.BGPPeer, atRisk []string) error {
	awaited := slices.Clone(atRisk)
	for i, name := range atRisk {
		next := t.settingsFor(peers, name)
		result := a.Speaker.probe(ctx, peers[name], next)
		if result.rejection != "" {
			return &spec.Regression{Reason: "the BGP session would go down: " + result.rejection}
		}

		// A session with another router can come up before the old one closes, so no route is lost in between.
		if next.Router() != peers[name].Router() && !result.collides {
			t.alongside = true
			awaited[i] = trialPeer
		}
	}

	if err := ctx.Err(); err != nil {
		return err
	}
	a.setTrial(&t)
	return a.awaitSessions(ctx, awaited)
}

func (a *Announcer) setTrial(t *peerTrial) {
	a.passing.Lock()
	a.trial = t
	a.passing.Unlock()
	a.Sync()
}

// awaitSessions waits until the sessions have been established for settleTime.
func (a *Announcer) awaitSessions(ctx context.Context, names []string) error {
	lastDown := time.Now()
	reason := "the router did not respond"

	return await(ctx, func() (problem string, pending bool) {
		sessions := a.Speaker.Peers()
		for _, name := range names {
			if is := sessions[name]; !is.Established {
				lastDown = time.Now()
				reason = cmp.Or(is.Reason, reason)
				pending = true
				if is.rejected {
					return "the router rejected the new BGP session: " + reason, false
				}
			}
		}

		stable := a.Unheard || time.Since(lastDown) >= settleTime
		if !pending && stable {
			return "", false
		}
		return fmt.Sprintf("no stable BGP session within %s: %s", trialTimeout, reason), true
	})
}

// await polls until check reports no problem. A problem that is not pending, or outlasts trialTimeout, is a regression.
func await(ctx context.Context, check func() (problem string, pending bool)) error {
	for deadline := time.Now().Add(trialTimeout); ctx.Err() == nil; wait(ctx, trialPoll) {
		switch problem, pending := check(); {
		case problem == "":
			return nil
		case !pending || time.Now().After(deadline):
			return &spec.Regression{Reason: problem}
		}
	}
	return ctx.Err()
}

// peerTrial is a change of a peer that is applied but not stored.
type peerTrial struct {
	name      string
	candidate spec.BGPPeer
	// alongside keeps the session with the previous router up during the trial.
	alongside bool
}

// settingsFor returns the settings that the change gives to one of the peers.
func (t *peerTrial) settingsFor(peers map[string]spec.BGPPeer, name string) spec.BGPPeer {
	v := peers[name]
	if name == t.name || v.Router() == t.candidate.Router() {
		v = t.candidate
	}
	v.RouterID = spec.RouterID(spec.WithPeer(peers, t.name, t.candidate))
	return v
}

// applyTo returns w with the change. A nil trial changes nothing.
func (t *peerTrial) applyTo(w Wanted) Wanted {
	if t == nil {
		return w
	}

	tried := Wanted{Peers: map[string]spec.BGPPeer{}, Routes: maps.Clone(w.Routes)}
	for name := range w.Peers {
		tried.Peers[name] = t.settingsFor(w.Peers, name)
	}

	if previous, exists := w.Peers[t.name]; exists && t.alongside {
		previous.RouterID = tried.Peers[t.name].RouterID
		tried.Peers[trialPeer] = tried.Peers[t.name]
		tried.Peers[t.name] = previous

		for vip, route := range w.Routes {
			if slices.Contains(route.Peers, t.name) {
				route.Peers = append(slices.Clone(route.Peers), trialPeer)
				tried.Routes[vip] = route
			}
		}
	}
	return tried
}
