package provider

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// announcePoll is how often a director is asked whether it announces an address.
const announcePoll = 200 * time.Millisecond

// announcedTo returns the anycast addresses that a director announces to a BGP peer.
func announcedTo(s *spec.Snapshot, peer string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(s.AnycastAddresses)) {
		if slices.Contains(s.AnycastAddresses[name].Spec.Peers, peer) {
			names = append(names, name)
		}
	}
	return names
}

// advertises reports whether routers send a director connections to an address; any address if a is not valid.
func advertises(s *spec.Snapshot, a netip.Addr) bool {
	for _, v := range s.AnycastAddresses {
		if v.Status.State.Serves() && (!a.IsValid() || slices.Contains(v.Spec.Addresses, a)) {
			return true
		}
	}
	return false
}

// isAnycast reports whether an address belongs to an anycast address of the director.
func isAnycast(s *spec.Snapshot, a netip.Addr) bool {
	for _, v := range s.AnycastAddresses {
		if slices.Contains(v.Spec.Addresses, a) {
			return true
		}
	}
	return false
}

// oneAtATime is the strategy for changes that briefly withdraw addresses; interrupts names them. It never changes the
// last director that announces one. Directors that announce none go first, since the others may depend on them.
func oneAtATime[Spec any](interrupts func(s *spec.Snapshot, key string) []string) rolloutStrategy[Spec] {
	return func(ctx context.Context, c rolloutChange[Spec]) (plan rolloutPlan) {
		announced := func(ctx context.Context, d *director) ([]string, error) {
			s, err := d.freshSnapshot(ctx)
			if err != nil {
				return nil, err
			}
			return slices.DeleteFunc(interrupts(s, c.id.key), func(name string) bool {
				return !s.AnycastAddresses[name].Status.State.Serves()
			}), nil
		}
		names := inParallel(ctx, c.keep, announced).values()
		order := slices.SortedStableFunc(slices.Values(c.keep), func(a, b *director) int {
			return min(len(names[a.name]), 1) - min(len(names[b.name]), 1)
		})
		for i, d := range order {
			plan.steps = append(plan.steps, guardedStep(d, slices.Concat(order[:i], order[i+1:]), announced, c.cluster.announcePatience))
		}
		plan.steps = append(plan.steps, c.dropStep())
		return plan
	}
}

// guardedStep changes one director if others announce its addresses, and waits until it announces them again.
func guardedStep(target *director, others []*director, announced func(context.Context, *director) ([]string, error),
	patience time.Duration,
) rolloutStep {
	var names []string
	return rolloutStep{
		directors: []*director{target},
		before: func(ctx context.Context, d *director) (err error) {
			names, err = announced(ctx, d)
			for _, name := range names {
				if len(others) > 0 && !awaitAnnounced(ctx, patience, name, others...) {
					return fmt.Errorf("director %s is the last one that announces anycast address %q, and the change would "+
						"take it off the network: see on the others why they do not", d.name, name)
				}
			}
			return err
		},
		after: func(ctx context.Context, d *director) error {
			for _, name := range names {
				if !awaitAnnounced(ctx, patience, name, d) {
					return fmt.Errorf("director %s has the change, and does not announce anycast address %q any more: the "+
						"directors after it stay as they are", d.name, name)
				}
			}
			return nil
		},
	}
}

// awaitAnnounced reports whether one of the directors announces an anycast address in time.
func awaitAnnounced(ctx context.Context, patience time.Duration, name string, directors ...*director) bool {
	for deadline := time.Now().Add(patience); ; {
		for _, d := range directors {
			if object, err := d.client.AnycastAddresses().Get(ctx, name); err == nil && object.Status.State.Serves() {
				return true
			}
		}
		if time.Now().After(deadline) {
			return false
		}
		select {
		case <-ctx.Done():
			return false
		case <-time.After(announcePoll):
		}
	}
}

// plannedAnycast records what anycast addresses exclude, by director. Terraform may plan either of two objects first.
type plannedAnycast struct {
	mu         sync.Mutex
	byDirector map[string]spec.Desired
}

// addToAnycast records an object of any kind, and reports conflicts between it and anycast addresses of the same plan.
func addToAnycast[Spec any](p *plannedAnycast, o plannedObject[Spec]) (errs spec.FieldErrors) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.byDirector == nil {
		p.byDirector = map[string]spec.Desired{}
	}
	for _, name := range o.directors {
		v := o.spec(name)
		found := p.byDirector[name].AnycastConflicts(o.id.key, v)
		if d, err := p.byDirector[name].With(spec.Change{Kind: o.id.kind, Key: o.id.key, Value: v}); err == nil {
			p.byDirector[name] = d
		}
		if errs == nil {
			errs = found
		}
	}
	for i, e := range errs {
		errs[i].Pointer = o.pointer("", e.Pointer)
		if strings.HasPrefix(e.Pointer, spec.PointerToServers) {
			errs[i].Pointer = ""
		}
	}
	return errs
}
