package drain

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// readTimeout is also how long a response counts.
	readTimeout = 3 * time.Second
	// maxAddressWait is how long a takeover waits for a request. Only an instance that spans networks needs one.
	maxAddressWait = 200 * time.Millisecond
)

// partners reads the other directors for all instances. Each has at most one poll in progress, and none waits for another.
type partners struct {
	known func() spec.Partners
	read  func(ctx context.Context, partner string) (spec.Election, error)

	mu  sync.Mutex
	all map[string]*partner
}

type partner struct {
	reading bool
	due     time.Time
	// election is the last response. Its request lasted from began to ended.
	election     spec.Election
	began, ended time.Time
}

// hurry makes the next poll read all partners.
func (ps *partners) hurry() {
	ps.mu.Lock()
	defer ps.mu.Unlock()

	for _, p := range ps.all {
		p.due = time.Time{}
	}
}

// poll starts the requests that are due, and calls done after each.
func (ps *partners) poll(ctx context.Context, requests *sync.WaitGroup, done func()) {
	known := ps.known()

	ps.mu.Lock()
	defer ps.mu.Unlock()

	maps.DeleteFunc(ps.all, func(name string, _ *partner) bool { return known[name] == "" })
	for name := range known {
		if ps.all[name] == nil {
			ps.all[name] = &partner{}
		}

		if p := ps.all[name]; !p.reading && !time.Now().Before(p.due) {
			p.reading, p.due = true, time.Now().Add(pollInterval)
			requests.Go(func() {
				ps.refresh(ctx, name, p)
				done()
			})
		}
	}
}

func (ps *partners) refresh(ctx context.Context, name string, p *partner) {
	ctx, cancel := context.WithTimeout(ctx, readTimeout)
	defer cancel()

	began := time.Now()
	election, err := ps.read(ctx, name)

	ps.mu.Lock()
	defer ps.mu.Unlock()

	p.reading = false
	if err == nil {
		p.election, p.began, p.ended = election, began, time.Now()
	}
}

// addressesOf returns the own addresses of the partners whose adverts have these sources, as far as they respond in time.
func (ps *partners) addressesOf(sources []netip.Addr) map[netip.Addr][]netip.Addr {
	if len(sources) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(context.Background(), maxAddressWait)
	defer cancel()

	known := ps.known()
	responses := make(chan spec.Election, len(known))
	for name := range known {
		go func() {
			election, _ := ps.read(ctx, name) // forwarding then begins with a later poll
			responses <- election
		}()
	}

	found := map[netip.Addr][]netip.Addr{}
	for range known {
		for _, s := range (<-responses).Instances {
			if s.Drain != nil && len(s.Drain.Addresses) > 0 {
				found[s.Source] = s.Drain.Addresses
			}
		}
		if !slices.ContainsFunc(sources, func(source netip.Addr) bool { return found[source] == nil }) {
			break
		}
	}
	return found
}

// view returns what the partners have reported on an instance since its last move.
func (ps *partners) view(own spec.Election, instance string, moved time.Time) view {
	ps.mu.Lock()
	defer ps.mu.Unlock()

	// The engine lacks the instance for a moment during a rename, and no counterpart can be identified then.
	state, running := own.Instances[instance]

	v := view{own: state}
	for _, name := range slices.Sorted(maps.Keys(ps.all)) {
		p := ps.all[name]
		if !running || p.began.Before(moved) || time.Since(p.ended) > readTimeout {
			v.unread = append(v.unread, name)
		} else if theirs, found := own.Counterpart(instance, p.election); found {
			v.others = append(v.others, newCounterpart(name, theirs, p.ended))
		}
	}
	return v
}
