package reach

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// publish passes what the rounds have shown to the status and to the election.
func (w *Watcher) publish() {
	byNetwork := map[attachment]spec.NetworkState{}
	controls := map[attachment][]netip.Addr{}
	lastRounds := map[attachment]lastRound{}
	for on, n := range w.networks {
		controls[on] = n.controls()
		lastRounds[on] = lastRound{hasRouters: len(n.routers) > 0, routerless: len(n.last.routers) == 0, bystanders: n.bystanders}
		s := n.state()
		byNetwork[on] = s
		n.noteFailing(s.Reason == spec.ReasonCutOff || s.Reason == spec.ReasonNoNeighbor)
		w.logState(n, s)
	}

	states := map[string]spec.NetworkState{}
	deaf := map[string]string{}
	deafInterfaces := map[spec.Family][]string{}
	for _, g := range w.layout.groups {
		s := w.groupState(g, byNetwork)

		if isDeaf, fault := w.deafness(g); isDeaf {
			// A yield would wait in vain for the successor's advert.
			s.ReachedBy = ""

			for _, instance := range g.instances {
				deaf[instance] = fault
			}
			for _, on := range g.networks {
				if w.networks[on].silence.isDeaf() {
					deafInterfaces[on.family] = append(deafInterfaces[on.family], on.iface)
				}
			}
		}

		for _, instance := range g.instances {
			if s != (spec.NetworkState{}) {
				states[instance] = s
			}
		}
	}

	w.mu.Lock()
	before := w.states
	statesChanged, deafChanged := !maps.Equal(states, w.states), !maps.Equal(deaf, w.deaf)
	w.states, w.deaf, w.controls, w.lastRounds = states, deaf, controls, lastRounds
	w.mu.Unlock()

	if statesChanged {
		w.Changed()
	}
	if deafChanged {
		w.Engine.SetDeaf(deaf)
	}

	// A neighbor that was out of reach may have learned the VIPs from another director, or missed their announcement.
	for instance, was := range before {
		if recovers(was, states[instance]) {
			w.Engine.Reconnected(instance)
		}
	}
	w.useOwnSource(deafInterfaces)
}

func (w *Watcher) groupState(g *group, byNetwork map[attachment]spec.NetworkState) (s spec.NetworkState) {
	for _, on := range g.networks {
		s = worse(s, byNetwork[on])
	}
	for _, on := range g.networks {
		s.NoRouter = s.NoRouter || w.networks[on].allKnownRouters((*router).isLost)
		if until := w.networks[on].flappingUntil(); g.yields && until.After(s.FlappingUntil) {
			s.FlappingUntil = until
		}
	}

	if s.Reason == "" {
		if iface := w.unprovenInterface(g); iface != "" {
			s.NoRouter, s.Detail = true, "it has just taken over, and no router has responded to its last probe on "+iface
		}
	}
	return s
}

// unprovenInterface returns where a new holder's routers have all missed the last round, or "". A single miss usually means a
// lost packet. But a takeover may follow an outage, and status must not report its end against the only evidence.
func (w *Watcher) unprovenInterface(g *group) string {
	const untilDecided = 2 * lostAfter * roundTime

	for _, on := range g.networks {
		if !w.networks[on].allKnownRouters(func(r *router) bool { return r.misses > 0 }) {
			continue
		}
		if s, _ := w.Engine.InstanceStatus(g.instances[0]); s.State == spec.InstanceActive && time.Since(s.Since) < untilDecided {
			return on.iface
		}
	}
	return ""
}

// useOwnSource keeps the kernel of a muted director from taking the clients back when it retransmits to them.
func (w *Watcher) useOwnSource(interfaces map[spec.Family][]string) {
	for family, names := range interfaces {
		slices.Sort(names)
		interfaces[family] = slices.Compact(names)
	}

	mayHaveLeftovers := w.ownSource == nil && w.anyNetwork(func(n *network) bool { return n.yields })
	isCurrent := maps.EqualFunc(interfaces, w.ownSource, slices.Equal) && !mayHaveLeftovers && !w.ownSourceFailed
	if isCurrent {
		return
	}

	// A failure is retried, because a rule that stays would block IPv6 responses from the VIPs.
	err := w.UseOwnSource(interfaces)
	if err != nil && !w.ownSourceFailed {
		w.Log.Warn("cannot keep the VIPs out of the kernel's ARP and NDP requests", "error", err)
	}
	w.ownSource, w.ownSourceFailed = interfaces, err != nil
}

func (w *Watcher) logState(n *network, s spec.NetworkState) {
	if s.Reason == n.logged || s.Reason == spec.ReasonChecksPending || n.last.err != nil {
		return
	}

	n.logged = s.Reason
	if s.Reason == "" {
		w.Log.Info("the network no longer fails", "interface", n.iface)
		return
	}
	w.Log.Warn("the network fails", "interface", n.iface, "code", s.Reason, "reason", s.Detail)
}

// logError logs the first of a series of errors. An instance reports a missing carrier itself.
func (w *Watcher) logError(n *network, err error) {
	if err == nil || n.last.err != nil || errors.Is(err, errors.ErrUnsupported) {
		return
	}
	if _, down := w.Links.Carrier(n.iface); down == nil {
		w.Log.Warn("cannot probe the neighbors", "interface", n.iface, "error", err)
	}
}
