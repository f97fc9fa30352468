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
		if !a.isStranger(s.LastActive, s) {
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

// updateStrangersAhead remembers a stranger after it was active, because it sends nothing as a backup and may be the best one.
//
// An instance forgets it on becoming active, since the stranger is then gone or ranks lower. A router that was removed thus
// costs one Skew_Time.
func (a *Arbiter) updateStrangersAhead(own spec.Election) {
	ahead := map[string]netip.Addr{}
	for name, s := range own.Instances {
		if s.State == spec.InstanceActive {
			continue
		}

		// The earlier one stays, because the latest may be a partner that has yet to respond.
		if earlier := a.strangerAhead[name]; a.isStranger(earlier, s) {
			ahead[name] = earlier
		} else if a.isStranger(s.LastActive, s) {
			ahead[name] = s.LastActive
		}
	}

	a.strangerAhead = ahead
}

// isStranger reports whether a source belongs neither to the instance nor, as far as is known, to a partner.
func (a *Arbiter) isStranger(source netip.Addr, own spec.ElectionState) bool {
	return source.IsValid() && source != own.Source && !a.isPartner(source)
}

func (a *Arbiter) isPartner(source netip.Addr) bool {
	for _, p := range a.partners {
		if p.sources[source] {
			return true
		}
	}
	return false
}
