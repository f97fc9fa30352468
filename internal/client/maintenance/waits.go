package maintenance

import (
	"cmp"
	"context"
	"fmt"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PollInterval is the pause between two polls of a Drain or a Return.
const PollInterval = 250 * time.Millisecond

// Drain follows drained servers until no client uses them.
type Drain struct {
	Servers []Server
	// Failures has the errors of the last poll, by director. One that restarts during the wait leaves none.
	Failures map[string]error

	// Connections are open. Returning counts the persistent clients, which still open new ones.
	Connections, Returning uint64
}

// Poll reads the servers, and reports whether they are idle. A director that does not respond may still have their clients.
func (d *Drain) Poll(ctx context.Context) (idle bool) {
	statuses, errs := make([]spec.RealServerStatus, len(d.Servers)), make([]error, len(d.Servers))
	var reads sync.WaitGroup
	for i, s := range d.Servers {
		reads.Go(func() { statuses[i], errs[i] = s.status(ctx) })
	}
	reads.Wait()

	// With connection sync, every director counts the same clients.
	d.Failures = map[string]error{}
	connections, returning := map[spec.ServerKey]uint64{}, map[spec.ServerKey]uint64{}
	for i, s := range d.Servers {
		connections[s.Key] = max(connections[s.Key], statuses[i].ConnectionsLeft, statuses[i].ActiveConnections)
		returning[s.Key] = max(returning[s.Key], statuses[i].ReturningClients)
		if errs[i] != nil {
			d.Failures[s.Director] = errs[i]
		}
	}

	d.Connections, d.Returning = sum(connections), sum(returning)
	return len(d.Failures) == 0 && d.Connections+d.Returning == 0
}

func sum(counts map[spec.ServerKey]uint64) (total uint64) {
	for _, n := range counts {
		total += n
	}
	return total
}

// Left describes what the last poll has found.
func (d *Drain) Left() string {
	text := spec.Count(d.Connections, "connection")
	if d.Returning > 0 {
		text += " and " + spec.Count(d.Returning, "persistent client")
	}
	return text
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
