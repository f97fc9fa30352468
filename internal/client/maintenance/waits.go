package maintenance

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PollInterval is the pause between two polls of a Drain or a Return.
const PollInterval = 250 * time.Millisecond

// quietTime is how long a server has to go without a packet before its UDP flows count as finished. The kernel keeps them for minutes.
// It outlasts the usual keepalives of a session, such as WireGuard's 25 s.
const quietTime = 30 * time.Second

// Drain follows drained servers until no client uses them.
type Drain struct {
	Servers []Server
	// Failures has the errors of the last poll, by director. One that restarts during the wait leaves none.
	Failures map[string]error

	// Connections are open, and Flows are the UDP flows of servers that still get packets. Returning counts the persistent clients,
	// which still open new connections.
	Connections, Flows, Returning uint64

	// usages has the last poll of each of Servers.
	usages []usage
}

// usage is what one director reports about a server.
type usage struct {
	spec.RealServerStatus
	// lastPacket is when the count of its packets was last seen to change. Without gotPacket, it is the time of the first poll.
	lastPacket time.Time
	gotPacket  bool
}

func (u usage) flows() uint64 { return u.ConnectionsLeft - min(u.ConnectionsLeft, u.ActiveConnections) }

func (u usage) isQuiet() bool { return time.Since(u.lastPacket) >= quietTime }

// Poll reads the servers, and reports whether they are idle. A director that does not respond may still have their clients.
func (d *Drain) Poll(ctx context.Context) (idle bool) {
	if d.usages == nil {
		d.usages = make([]usage, len(d.Servers))
	}

	d.Failures = d.inParallel(func(s Server, u *usage) error {
		status, err := s.status(ctx)
		if u.lastPacket.IsZero() || status.Traffic.Total.IncomingPackets != u.Traffic.Total.IncomingPackets {
			u.lastPacket, u.gotPacket = time.Now(), !u.lastPacket.IsZero()
		}
		u.RealServerStatus = status
		return err
	})

	d.count()
	return len(d.Failures) == 0 && d.Connections+d.Flows+d.Returning == 0
}

// inParallel returns the errors by director.
func (d *Drain) inParallel(do func(Server, *usage) error) map[string]error {
	errs := make([]error, len(d.Servers))
	var requests sync.WaitGroup
	for i, s := range d.Servers {
		requests.Go(func() { errs[i] = do(s, &d.usages[i]) })
	}
	requests.Wait()

	failures := map[string]error{}
	for i, s := range d.Servers {
		if errs[i] != nil {
			failures[s.Director] = errs[i]
		}
	}
	return failures
}

// count takes the highest figure for each server, because with connection sync every director counts the same clients.
func (d *Drain) count() {
	highest := func(figure func(usage) uint64) (total uint64) {
		byServer := map[spec.ServerKey]uint64{}
		for i, s := range d.Servers {
			byServer[s.Key] = max(byServer[s.Key], figure(d.usages[i]))
		}
		for _, n := range byServer {
			total += n
		}
		return total
	}

	d.Connections = highest(func(u usage) uint64 { return u.ActiveConnections })
	d.Returning = highest(func(u usage) uint64 { return u.ReturningClients })
	d.Flows = highest(func(u usage) uint64 {
		if u.isQuiet() {
			return 0
		}
		return u.flows()
	})
}

// MoveFlows ends a wait. It takes the servers with UDP flows out of the table, because even a quiet sender would return to its server.
// The error means that a server keeps getting packets. quiet is why flows stay that had none during the wait.
func (d *Drain) MoveFlows(ctx context.Context) (quiet, err error) {
	// With a firewall mark, a server may have TCP connections too. They would break, and the caller warns of them.
	hasFlows, hasConnections, isBusy := map[spec.ServerKey]bool{}, map[spec.ServerKey]bool{}, map[spec.ServerKey]bool{}
	for i, s := range d.Servers {
		u := d.usages[i]
		hasFlows[s.Key] = hasFlows[s.Key] || u.flows() > 0
		hasConnections[s.Key] = hasConnections[s.Key] || u.ActiveConnections > 0
		isBusy[s.Key] = isBusy[s.Key] || u.flows() > 0 && u.gotPacket && !u.isQuiet()
	}

	var stillSends atomic.Bool
	failures := d.inParallel(func(s Server, u *usage) error {
		if !hasFlows[s.Key] || hasConnections[s.Key] {
			return nil
		}

		err := s.Client.MoveFlows(ctx, s.Key.String())
		if err == nil {
			*u = usage{}
		} else if isBusy[s.Key] {
			stillSends.Store(true)
		}
		return err
	})
	d.count()

	for _, director := range slices.Sorted(maps.Keys(failures)) {
		err = errors.Join(err, fmt.Errorf("UDP flows stay on %s: %w", director, failures[director]))
	}
	if stillSends.Load() {
		return nil, err
	}
	return err, nil
}

// Left describes what the last poll has found.
func (d *Drain) Left() string {
	var parts []string
	if d.Connections > 0 || d.Flows == 0 {
		parts = append(parts, spec.Count(d.Connections, "connection"))
	}
	if d.Flows > 0 {
		parts = append(parts, spec.Count(d.Flows, "UDP flow"))
	}
	if d.Returning > 0 {
		parts = append(parts, spec.Count(d.Returning, "persistent client"))
	}
	return strings.Join(parts, " and ")
}

// StillArriving returns an error if stopping the servers would fail new connections too.
func (d *Drain) StillArriving() error {
	if d.Returning == 0 {
		return nil
	}
	return fmt.Errorf("new connections still arrive from %s, and would fail if the server stopped: set the sysctl "+
		"expire_quiescent_template in lvs_ipvs_settings, or wait until they have been idle for the persistence timeout",
		spec.Count(d.Returning, "persistent client"))
}

// Return follows a server until it is healthy and has passed a check since the first poll, because an older result may predate
// the maintenance.
type Return struct {
	Server
	first, last *spec.CheckFacts
}

// Poll reads the server, and reports whether it may return. One that the director does not check needs no wait.
func (r *Return) Poll(ctx context.Context) (ready bool, _ error) {
	s, err := r.status(ctx)
	if err != nil {
		return false, err
	}
	if s.Check == nil || s.Phase() == spec.CheckPaused {
		return true, nil
	}

	r.first, r.last = cmp.Or(r.first, s.Check), s.Check
	passedSince := s.Check.Passed && !s.Check.At.Equal(r.first.At)
	return s.Healthy && passedSince, nil
}

// Explain adds to the timeout of a wait why the server is not ready.
func (r *Return) Explain(timeout error) error {
	return fmt.Errorf("%w: %s. It gets connections once it passes its health check", timeout, cmp.Or(r.last.Reason, "too few checks have finished"))
}
