package succession

import (
	"context"
	"maps"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	readTimeout = 2 * time.Second
	// identifyInterval is how often a partner that could not be read is tried again, while an active router is unknown.
	identifyInterval = time.Minute
)

// partner is what is known of another director. At most one request to it is in progress.
type partner struct {
	response
	reading bool
	// sources are the addresses that its adverts come from. They outlast a failed request.
	sources map[netip.Addr]bool
}

// response is the result of a request, with the round and the time in which the request began.
type response struct {
	name     string
	round    uint64
	began    time.Time
	election spec.Election
	err      error
}

// updatePartners adds and removes partners to match the configuration.
func (a *Arbiter) updatePartners() {
	known := a.Partners()
	maps.DeleteFunc(a.partners, func(name string, _ *partner) bool { return known[name] == "" })

	for name := range known {
		if a.partners[name] == nil {
			a.partners[name] = &partner{}
		}
	}
}

// read starts a request, unless one is in progress.
func (a *Arbiter) read(ctx context.Context, name string) {
	if a.partners[name].reading {
		return
	}
	a.partners[name].reading = true

	r := response{name: name, round: a.round, began: time.Now()}
	a.requests.Go(func() {
		request, cancel := context.WithTimeout(ctx, readTimeout)
		defer cancel()
		r.election, r.err = a.Read(request, name)

		select {
		case a.responses <- r:
		case <-ctx.Done():
		}
	})
}

func (a *Arbiter) record(r response) {
	p, known := a.partners[r.name]
	if !known {
		return
	}

	p.response, p.reading = r, false
	if r.err != nil {
		return
	}

	p.sources = map[netip.Addr]bool{}
	for _, s := range r.election.Instances {
		if s.Source.IsValid() {
			p.sources[s.Source] = true
		}
	}
}

// identify finds out which partners the active routers are, while they can still respond. A router that is no partner costs
// one request to each.
func (a *Arbiter) identify(ctx context.Context, own spec.Election) {
	strangers := map[netip.Addr]uint64{}
	var newest uint64
	for _, s := range own.Instances {
		isOther := s.LastActive.IsValid() && s.LastActive != s.Source
		if !isOther || a.isPartner(s.LastActive) {
			continue
		}

		round, seen := a.strangers[s.LastActive]
		if !seen {
			round = a.round
		}
		strangers[s.LastActive] = round
		newest = max(newest, round)
	}

	a.strangers = strangers
	if len(strangers) == 0 {
		return
	}

	for name, p := range a.partners {
		retryDue := p.err != nil && time.Since(p.began) >= identifyInterval
		if p.round < newest || retryDue {
			a.read(ctx, name)
		}
	}
}

func (a *Arbiter) isPartner(source netip.Addr) bool {
	for _, p := range a.partners {
		if p.sources[source] {
			return true
		}
	}
	return false
}
