package reach

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/sets"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// askTimeout bounds a request to a partner. The rounds continue meanwhile.
	askTimeout = 3 * time.Second
	// askAgain is how often the partners are asked about what is missing but not known to be wrong.
	askAgain = time.Minute

	// A router counts as reached after proofReplies replies within proofTime. One that is slow or limits its rate does not
	// pass, so luck cannot make one director seem better than another.
	proofReplies = 3
	proofTime    = 300 * time.Millisecond
	// proofWait is how long these probes wait for the budget. Two requests in a row still end within askTimeout.
	proofWait = 1100 * time.Millisecond
	// proofGap keeps readers of the API from flooding the routers.
	proofGap = 200 * time.Millisecond
)

// response is the result of one request to a partner.
type response struct {
	partner string
	// askedAfter is the last round before the request.
	askedAfter   int
	neighborhood *spec.Neighborhood
	responded    bool
}

// askPartners starts the requests that are needed, at most one for each partner. A healthy director needs none.
func (w *Watcher) askPartners(ctx context.Context) {
	isDue := time.Since(w.asked) >= askAgain
	inRollout := time.Since(w.configured) < askAgain

	var troubled, lacksAddress, lacksReply bool
	for _, n := range w.networks {
		troubled = troubled || n.isTroubled() || n.anyRouter((*router).awaitsComparison)
		lacksReply = lacksReply || len(n.last.routers) < len(n.routers) || n.last.noCarrier
		if n.yields && len(n.partners) < len(w.partners) {
			lacksAddress = true
		}
	}

	switch {
	case troubled, lacksAddress && inRollout, lacksAddress && isDue, lacksReply && isDue:
		w.asked = time.Now()
	default:
		return
	}

	for partner := range w.partners {
		if w.requests[partner] != nil {
			continue
		}

		result := make(chan response, 1)
		w.requests[partner] = result
		resp := response{partner: partner, askedAfter: w.rounds}
		w.background.Go(func() {
			ctx, cancel := context.WithTimeout(ctx, askTimeout)
			defer cancel()

			resp.neighborhood, resp.responded = w.Ask(ctx, partner)
			result <- resp
		})
	}
}

// takeResponses passes the responses that have arrived to the networks.
func (w *Watcher) takeResponses() {
	for partner, result := range w.requests {
		select {
		case resp := <-result:
			delete(w.requests, partner)
			for _, n := range w.networks {
				n.compare(resp)
			}
		default:
		}
	}
}

// Neighborhood probes the routers for a partner. The probes start after the call, and concurrent callers share them.
func (w *Watcher) Neighborhood(ctx context.Context) (spec.Neighborhood, error) {
	return w.proofs.Get(ctx, func() spec.Neighborhood {
		w.mu.Lock()
		l, deaf, wait := w.latest, w.deaf, max(0, proofGap-time.Since(w.lastProof))
		w.lastProof = time.Now().Add(wait)
		w.mu.Unlock()
		time.Sleep(wait)

		states := w.Engine.States()
		holds := func(instance string) bool {
			_, muted := deaf[instance]
			return states[instance] == spec.InstanceActive && !muted
		}

		var mu sync.Mutex
		all := spec.Neighborhood{Name: w.Name}
		concurrently(slices.Collect(maps.Keys(l.networks)), func(on attachment) {
			n := w.describe(l, on, holds)

			mu.Lock()
			defer mu.Unlock()
			all.Networks = append(all.Networks, n)
		})
		return all
	})
}

// describe probes one network for a partner. What cannot be read is omitted, and so proves nothing.
func (w *Watcher) describe(l *layout, on attachment, holds func(instance string) bool) (n spec.AttachedNetwork) {
	u := l.networks[on]
	for _, instance := range slices.Sorted(maps.Keys(u.vips)) {
		n.VIPs = append(n.VIPs, u.vips[instance])
		if holds(instance) {
			n.Held = append(n.Held, u.vips[instance])
		}
	}
	_, n.Address, _ = w.Links.Source(on.iface, on.family)
	_, down := w.Links.Carrier(on.iface)
	n.Carrier, n.Adverts = down == nil, w.advertsOn(u)
	routers, _ := w.routersOn(l, on)

	w.mu.Lock()
	n.Known = w.controls[on]
	last := w.lastRounds[on]
	w.mu.Unlock()

	turn, cancel := context.WithTimeout(context.Background(), proofWait)
	defer cancel()
	probe := func(to []netip.Addr, times int) replies {
		return w.send(context.Background(), turn, probes{iface: on.iface, to: to, times: times, timeout: proofTime})
	}

	// A proof takes the budget for all of its probes, even if the first one is lost. A troubled partner asks without a pause,
	// which would starve the rounds that have to find a failure here. So lost routers first have to reply once.
	first := replies{replied: routers}
	if last.routerless {
		first = probe(routers, 1)
	}
	if proof := probe(first.replied, proofReplies); first.err == nil && proof.err == nil {
		unsent := slices.Concat(first.unsent, proof.unsent)
		n.Routers, n.Reached, n.Unprobed = sets.Difference(routers, unsent), proof.replied, unsent
	}

	n.Bystanders = last.bystanders.own
	n.Receives = len(probe(last.bystanders.responding, 1).replied) > 0
	return n
}
