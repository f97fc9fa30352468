package reach

import (
	"cmp"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// lostAfter is the number of rounds in a row without a reply that make a failure. Rounds are counted instead of time, so
	// a stalled process misses at most one.
	lostAfter = 4
	// confirmAfter is how many of those must begin after a partner has reached the router. A router that dies or returns for
	// all directors cannot reply to one of them between two misses of another.
	confirmAfter = 2

	// A network is flapping for minFlapping after its second failure within flapGap. Each further one doubles that.
	flapGap                  = 10 * time.Minute
	minFlapping, maxFlapping = time.Minute, 8 * time.Minute
)

// streak is a run of rounds without a reply. Rounds are numbered from 1.
type streak struct{ first, misses int }

func (s *streak) miss(round int) {
	if s.misses == 0 {
		s.first = round
	}
	s.misses++
}

func (s streak) isLost() bool      { return s.misses >= lostAfter }
func (s streak) isUndecided() bool { return s.misses > 0 && !s.isLost() }

// precedes reports whether the streak had begun when a partner was asked.
func (s streak) precedes(r response) bool { return s.misses > 0 && s.first <= r.askedAfter }

// router is what is known about one router. A reply resets everything but replied.
type router struct {
	streak
	// replied means that the router has ever replied to this process.
	replied bool
	// knownToOthers means that it has ever replied to a partner or to an earlier agent. That affects only the status.
	knownToOthers bool
	// reachedBy has the partners whose latest probe succeeded during the streak.
	reachedBy map[string]testimony
	// compared means that a partner has responded during the streak.
	compared bool
	// shared means that a partner's probe has failed during the streak.
	shared bool
	// witness is a partner that was confirmed to reach the router. It stays if that partner fails, which repairs nothing here.
	witness string
}

// testimony is a partner's own name, and the number of misses here when its success became known.
type testimony struct {
	director string
	misses   int
}

// confirmed returns the directors that have reached the router between misses of this one.
func (r *router) confirmed() (directors []string) {
	for _, t := range r.reachedBy {
		if r.isLost() && r.misses-t.misses >= confirmAfter {
			directors = append(directors, t.director)
		}
	}
	slices.Sort(directors)
	return directors
}

// network is what is known about one attachment. It belongs to the Watcher's Run.
type network struct {
	attachment
	*usage
	routers map[netip.Addr]*router
	// link has the rounds without a carrier as its misses.
	link router
	// partners has their addresses on this network. The zero address means that a partner is attached without one.
	partners map[string]netip.Addr

	// probed is when the last round began, and last its outcome.
	probed     time.Time
	last       outcome
	bystanders bystanders

	silence silence
	// logged is the reason that was logged last.
	logged string

	// failing is set during a failure, recovered is the end of the last one, and penalty how long that one counts as flapping.
	failing   bool
	recovered time.Time
	penalty   time.Duration
}

// setRouters follows a change of the routes.
func (n *network) setRouters(addresses []netip.Addr) {
	for _, a := range addresses {
		if n.routers[a] == nil {
			n.routers[a] = &router{}
		}
	}

	maps.DeleteFunc(n.routers, func(a netip.Addr, r *router) bool {
		// A route from DHCP or a router advertisement expires because of the very failure, which must not count as its repair.
		mayHaveExpired := len(addresses) == 0 && len(r.reachedBy) > 0
		return !slices.Contains(addresses, a) && !mayHaveExpired
	})
}

// record takes the outcome of a round.
func (n *network) record(round int, o outcome) {
	n.last = o
	n.recordLink(round, !o.noCarrier)

	for address, r := range n.routers {
		switch {
		case o.err != nil:
			*r = router{replied: r.replied}
		case slices.Contains(o.routers, address):
			*r = router{replied: true}
		case slices.Contains(o.probed, address):
			r.miss(round)
			if directors := r.confirmed(); directors != nil {
				r.witness = directors[0]
			}
		}
	}

	if o.silent && o.err == nil {
		n.silence.extend(round, o.adverts)
	} else {
		n.silence.end()
	}
}

// compare takes a partner's response.
func (n *network) compare(resp response) {
	var theirs spec.AttachedNetwork
	var attached bool
	if resp.neighborhood != nil {
		theirs, attached = n.counterpart(resp.neighborhood)
	}
	if attached {
		n.partners[resp.partner] = theirs.Address
	}
	if len(theirs.Bystanders) > 0 {
		n.bystanders.borrowed = theirs.Bystanders
	}

	for address, r := range n.routers {
		r.knownToOthers = r.knownToOthers || slices.Contains(theirs.Known, address)
		if slices.Contains(theirs.Unprobed, address) {
			continue
		}
		r.compare(resp, slices.Contains(theirs.Routers, address), slices.Contains(theirs.Reached, address))
	}
	n.link.compare(resp, attached, theirs.Carrier)

	if n.silence.precedes(resp) {
		n.silence.compare(resp, theirs, attached)
	}
}

// compare takes a partner's response, which says whether it has probed the router, and whether that has replied.
func (r *router) compare(resp response, probed, reached bool) {
	if !r.precedes(resp) {
		return
	}
	r.compared = r.compared || resp.responded

	switch _, known := r.reachedBy[resp.partner]; {
	case !reached:
		delete(r.reachedBy, resp.partner)
		r.shared = r.shared || probed
	case !known:
		if r.reachedBy == nil {
			r.reachedBy = map[string]testimony{}
		}
		r.reachedBy[resp.partner] = testimony{resp.neighborhood.Name, r.misses}
	}
}

// controls returns the routers that have replied to this director at some time, or that reply to a partner.
func (n *network) controls() []netip.Addr {
	return slices.DeleteFunc(slices.Collect(maps.Keys(n.routers)), func(a netip.Addr) bool {
		r := n.routers[a]
		return !r.replied && r.witness == "" && len(r.reachedBy) == 0
	})
}

func (n *network) anyRouter(matches func(*router) bool) bool {
	return slices.ContainsFunc(slices.Collect(maps.Values(n.routers)), matches)
}

// allKnownRouters reports whether some routers used to reply, and all of those match.
func (n *network) allKnownRouters(matches func(*router) bool) bool {
	return n.anyRouter((*router).usedToReply) && !n.anyRouter(func(r *router) bool { return r.usedToReply() && !matches(r) })
}

// isUrgent reports whether the next round has to follow immediately. That includes a lasting silence, so that a muted router
// notices its end before a returning backup takes over.
func (n *network) isUrgent() bool {
	isOpen := func(r *router) bool { return r.isUndecided() || len(r.confirmed()) < len(r.reachedBy) }
	return n.anyRouter(isOpen) || isOpen(&n.link) || n.silence.misses > 0
}

// isTroubled reports whether something is or may be wrong. A router that has never replied to any director is not.
func (n *network) isTroubled() bool {
	return n.isUrgent() || n.link.problem() != "" || n.anyRouter(func(r *router) bool { return r.problem() != "" })
}

// awaitsComparison reports whether only a partner that has not responded yet can show that the streak is a failure.
func (r *router) awaitsComparison() bool { return r.isLost() && !r.compared }

func (r *router) usedToReply() bool { return r.replied || r.knownToOthers }

// problem returns the reason for a spec.NetworkState, or "".
func (r *router) problem() string {
	switch {
	case r.witness != "":
		return spec.ReasonCutOff
	case !r.isLost():
		return ""
	case r.shared && r.usedToReply():
		return spec.ReasonRouterDown
	case r.replied:
		return spec.ReasonRouterLost
	}
	return ""
}

// state returns the worst problem of the network.
func (n *network) state() (worst spec.NetworkState) {
	if n.silence.isLost() {
		worst = spec.NetworkState{Reason: spec.ReasonNoNeighbor, Detail: fmt.Sprintf("no %s host responds on %s", n.family, n.iface)}
		if receiver := n.silence.receiver(); receiver != "" && n.silence.isDeaf() {
			worst.Reason = spec.ReasonCutOff
			worst.Detail += ", although that network works for director " + receiver
		}
	}

	for _, address := range slices.SortedFunc(maps.Keys(n.routers), netip.Addr.Compare) {
		worst = worse(worst, n.routerState(address))
	}
	return worse(worst, n.linkState())
}

func (n *network) routerState(address netip.Addr) spec.NetworkState {
	r := n.routers[address]

	// A director that starts while it is cut off must not preempt before it finds that out.
	undecided := !r.isLost() || len(r.reachedBy) > 0
	if !r.replied && r.witness == "" && undecided && n.yields && n.last.err == nil {
		return spec.NetworkState{Reason: spec.ReasonChecksPending, Detail: fmt.Sprintf("router %s on %s has not responded yet", address, n.iface)}
	}

	s := spec.NetworkState{Reason: r.problem()}
	if s.Reason == "" {
		// The router may have failed before this director started, or may ignore probes. That is worth a remark, but no alarm.
		if r.isLost() {
			s.Detail = fmt.Sprintf("router %s has not responded on %s since the agent started", address, n.iface)
		}
		return s
	}

	s.Detail = fmt.Sprintf("router %s does not respond on %s", address, n.iface)
	switch s.Reason {
	case spec.ReasonRouterDown:
		s.Detail += ", and another director has lost it too"
	case spec.ReasonCutOff:
		s.Detail += ", although it has responded to director " + spec.OneLine(r.witness)

		// A router that has never replied may only be ignoring this director's probes.
		if r.replied {
			s.ReachedBy = strings.Join(r.confirmed(), ",")
		}
	}
	return s
}

// reasons are ordered from the best to the worst.
var reasons = []string{"", spec.ReasonRouterDown, spec.ReasonChecksPending, spec.ReasonRouterLost, spec.ReasonNoNeighbor, spec.ReasonCutOff}

// worse returns the state with the graver reason, or else with a proven successor, or else the first one with a detail.
func worse(a, b spec.NetworkState) spec.NetworkState {
	if a == (spec.NetworkState{}) {
		return b
	}
	if cmp.Or(slices.Index(reasons, b.Reason)-slices.Index(reasons, a.Reason), len(b.ReachedBy)-len(a.ReachedBy)) > 0 {
		return b
	}
	return a
}

// recovers reports whether a failure has ended, or has given way to a lesser one.
func recovers(from, to spec.NetworkState) bool {
	return from.Reason != spec.ReasonChecksPending && slices.Index(reasons, to.Reason) < slices.Index(reasons, from.Reason)
}

// noteFailing counts the failures. A single one is not flapping, because planned work on a switch causes one.
func (n *network) noteFailing(failing bool) {
	switch {
	case failing == n.failing:
	case !failing:
		n.recovered = time.Now()
	case time.Since(n.recovered) < flapGap:
		n.penalty = min(max(minFlapping, 2*n.penalty), maxFlapping)
	default:
		n.penalty = 0
	}
	n.failing = failing
}

// flappingUntil returns when a network that works again counts as stable, or the zero time.
func (n *network) flappingUntil() time.Time {
	if until := n.recovered.Add(n.penalty); !n.failing && time.Now().Before(until) {
		return until.Round(0)
	}
	return time.Time{}
}
