package drain

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// interruptionNotice is how long status warns of missing rules. They are restored by then, so the warning only has to reach the
// operator who removed them. The log keeps the record.
const interruptionNotice = 15 * time.Second

const rulesWereMissing = "the nftables rules of its drain were missing for a moment, which resets busy connections to the previously active director"

// reports has a copy of each router's state for readers. It omits routers that have nothing to do with drains.
type reports struct {
	mu     sync.Mutex
	byName map[string]report
}

type report struct {
	status      spec.VIPDrain
	resets      uint64
	interrupted bool
	serves      bool

	election      spec.ElectionDrain
	moved         time.Time
	spansNetworks bool
}

func (rs *reports) update(r *router) {
	rs.mu.Lock()
	defer rs.mu.Unlock()
	rs.put(r)
}

func (rs *reports) replace(routers map[RouterID]*router) {
	rs.mu.Lock()
	defer rs.mu.Unlock()

	clear(rs.byName)
	for _, r := range routers {
		rs.put(r)
	}
}

func (rs *reports) put(r *router) {
	if !r.enabled && r.isIdle() {
		delete(rs.byName, r.name)
		return
	}

	election := spec.ElectionDrain{
		Holds:     r.holds,
		Unplanned: r.holds && !r.peer.IsValid(),
		Drains:    r.drain != nil && r.drain.obstacle == "",
		Failure:   r.cannotForward,
	}
	if f := r.forwarding; f != nil {
		election.ForwardsTo, election.Forwarded = f.to.source, f.packets
		election.ServiceFails = f.serviceFails
	}
	rs.byName[r.name] = report{
		status:        r.status,
		resets:        r.resets,
		interrupted:   r.forwarding != nil && time.Since(r.forwarding.interrupted) < interruptionNotice,
		serves:        election.Drains && !r.drain.vacant,
		election:      election,
		moved:         r.moved,
		spansNetworks: r.spansNetworks(),
	}
}

func (rs *reports) get(instance string) (_ report, found bool) {
	rs.mu.Lock()
	defer rs.mu.Unlock()

	r, found := rs.byName[instance]
	return r, found
}

// Status returns the drain that followed the last departure of an instance's VIPs, or the zero value.
func (c *Coordinator) Status(instance string) spec.VIPDrain {
	r, _ := c.reports.get(instance)
	return r.status
}

// Serves reports whether an instance has a drain in which connections can finish.
func (c *Coordinator) Serves(instance string) bool {
	r, _ := c.reports.get(instance)
	return r.serves
}

// Resets returns the number of connections that the drains of an instance have reset.
func (c *Coordinator) Resets(instance string) uint64 {
	r, _ := c.reports.get(instance)
	return r.resets
}

// Warnings reports the drains in which this director may have reset connections. The former holder cannot see that.
func (c *Coordinator) Warnings() (all spec.Warnings) {
	c.reports.mu.Lock()
	defer c.reports.mu.Unlock()

	for _, name := range slices.Sorted(maps.Keys(c.reports.byName)) {
		if c.reports.byName[name].interrupted {
			all = append(all, spec.Warning{
				Code:    spec.WarningDrainInterrupted,
				Object:  spec.KindVRRPInstance.Named(name),
				Message: rulesWereMissing,
				Fix:     "do not restart nftables.service or run nft flush ruleset during a drain; they are restored, so this warning clears by itself",
			})
		}
	}
	return all
}

// Complete adds this director's part in drains to what its partners read.
func (c *Coordinator) Complete(e spec.Election) {
	addresses := sync.OnceValue(c.config.Addresses)

	for name, s := range e.Instances {
		r, found := c.reports.get(name)
		if !found {
			continue
		}

		s.Drain = new(r.election)
		if s.Drain.Drains {
			s.Drain.Age = spec.Duration(time.Since(r.moved))
		}

		// A former holder recognizes the successor's own connections by these addresses.
		isSuccessor := s.Drain.Holds && s.Drain.ForwardsTo.IsValid()
		if r.spansNetworks || isSuccessor {
			s.Drain.Addresses = addresses()
		}
		e.Instances[name] = s
	}
}
