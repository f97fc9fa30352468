package readiness

import (
	"maps"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/rules"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// choiceLasts covers the time from a decision to the election after its resignation.
const choiceLasts = 3 * time.Second

// choice is the table's decision on the best of the other directors.
type choice struct {
	rules.Decision
	successor rules.Standing
}

// choose returns the first candidate that may have the VIPs, or else the one that is closest to that.
func choose(candidates []rules.Standing, decide func(rules.Standing) rules.Decision) (best choice) {
	for _, s := range candidates {
		d := decide(s)
		isNextInLine := d.Outcome == best.Outcome && d.Left > 0 && best.Left == 0
		if d.Outcome > best.Outcome || isNextInLine {
			best = choice{d, s}
		}
	}
	return best
}

// successors remembers which backup has justified each resignation. The priorities could otherwise elect another one.
type successors struct {
	mu         sync.Mutex
	byInstance map[string]successor
}

type successor struct {
	addresses []netip.Addr
	chosen    time.Time
}

// note records a choice for which an instance is about to resign.
func (s *successors) note(instance string, c choice) {
	s.mu.Lock()
	defer s.mu.Unlock()

	maps.DeleteFunc(s.byInstance, func(name string, old successor) bool { return name == instance || time.Since(old.chosen) > choiceLasts })
	if c.Outcome != rules.Move || c.successor.Director == nil {
		return
	}

	if s.byInstance == nil {
		s.byInstance = map[string]successor{}
	}
	s.byInstance[instance] = successor{c.successor.Director.Addresses, time.Now()}
}

// Successor returns the addresses of the director for which an instance has just resigned, or nil.
func (g *Gate) Successor(instance string) []netip.Addr {
	g.successors.mu.Lock()
	defer g.successors.mu.Unlock()

	if s := g.successors.byInstance[instance]; time.Since(s.chosen) <= choiceLasts {
		return s.addresses
	}
	return nil
}

func isNoBackup(s rules.Standing) bool { return s.Status.State != spec.InstanceBackup }
