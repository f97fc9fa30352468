package vipmove

import (
	"context"
	"crypto/rand"
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// Apply coordinates the moves of one apply. The zero value is ready to use.
type Apply struct {
	// mu is held from Begin to End by a write that takes part in a move. It guards waiting and the writes in it.
	mu longlock.Mutex
	// waiting has the writes that kept addresses for an object which Terraform writes later.
	waiting []*Write
}

// Object is a VRRP instance or an anycast address that is about to be written or deleted.
type Object struct {
	ID        cluster.ObjectID
	Directors []*cluster.Director
	// VIPs are its addresses after the write.
	VIPs    []netip.Addr
	Deletes bool
	// Plan is the ID of the plan, or "" if it is not known.
	Plan string
}

// Write is the part that one write plays in moves. The zero value plays none.
//
// The caller writes the object between Begin and End, which give it exclusive use of the Apply. After that write, it calls
// Await and Finish for the addresses that the object takes, and Defer for those that it keeps. A deferred Write outlives
// its End: later writes remove the addresses that they take from kept, and the one that empties it calls release.
type Write struct {
	// Takes are the addresses that the object gets while another one still has them.
	Takes []netip.Addr
	// Keeps are the addresses that the object must keep until their new object serves them.
	Keeps []netip.Addr
	// Ambiguous means that the new object may never come.
	Ambiguous bool
	// Missed has the deletes of old objects that failed in Finish. Those objects have no resource that could repeat them.
	Missed []spec.MissedChange

	apply   *Apply
	cluster *cluster.Cluster
	// incoming has the moves of Takes, and kept those of Keeps that no later write has taken yet.
	incoming, kept []move
	release        func(context.Context) error
}

// move is a move as one director reports it.
type move struct {
	spec.VIPMove
	on *cluster.Director
}

// Begin returns the part of a write, once the addresses that it gives up are served by their new objects. Call End even
// after an error.
func (a *Apply) Begin(ctx context.Context, c *cluster.Cluster, o Object) (*Write, error) {
	involved := matching(ctx, o.Directors, func(s *spec.Snapshot) bool { return s.MovesVIPs })
	if len(involved) == 0 {
		return &Write{}, nil
	}

	a.mu.Lock()
	w := &Write{apply: a, cluster: c}

	// An earlier write may have used up its notes, so that the directors no longer report its moves.
	moves, err := readMoves(ctx, c, o.Plan)
	for _, earlier := range a.waiting {
		moves = append(moves, earlier.kept...)
	}
	incoming, kept, outgoing := o.classify(moves)

	// The directors can disagree about an address. It stays if one of them has missed the write of the new object.
	// Otherwise it leaves all of them, because the new object need not be on every director.
	outgoing = slices.DeleteFunc(outgoing, func(m move) bool { return awaitsWrite(ctx, m, kept) })
	kept = without(kept, addresses(outgoing))

	if err != nil || len(incoming)+len(kept)+len(outgoing) == 0 {
		w.End()
		return &Write{}, err
	}

	w.incoming = incoming
	w.kept = kept
	w.Takes = addresses(incoming)
	w.Keeps = addresses(kept)
	w.Ambiguous = slices.ContainsFunc(kept, func(m move) bool { return m.Ambiguous })

	return w, awaitArrival(ctx, c, outgoing)
}

// classify returns the moves whose address the object takes, those whose address it has to keep for a later write, and
// those whose address it can give up because the new object already has it.
func (o Object) classify(moves []move) (incoming, kept, outgoing []move) {
	for _, m := range moves {
		if slices.Contains(o.VIPs, m.Address) {
			// A contested address is a conflict until the old object has been written.
			available := m.Shared || !m.Contested
			if o.is(m.To, m.on) && available {
				m.To.Name = o.ID.Key
				incoming = append(incoming, m)
			}
			continue
		}

		// A destroy is an explicit request, so it waits only for a move that is part of its plan.
		plainDestroy := o.Deletes && !m.Planned
		if !o.is(m.From, m.on) || plainDestroy {
			continue
		}

		if m.Shared {
			outgoing = append(outgoing, m)
		} else {
			// This is the write of the old object, so the new one may take the address from now on.
			m.Contested = false
			kept = append(kept, m)
		}
	}
	return incoming, kept, outgoing
}

// is reports whether a subject names the object on a director, which may still have it under its name before a rename.
func (o Object) is(s spec.Subject, on *cluster.Director) bool {
	if s.Kind != o.ID.Kind {
		return false
	}
	return s.Name == o.ID.Key || s.Name == on.KeyOf(o.ID)
}

// awaitsWrite reports whether some director has the new object of a move, but has missed the write that adds the address.
func awaitsWrite(ctx context.Context, m move, kept []move) bool {
	return slices.ContainsFunc(kept, func(other move) bool {
		s, err := other.on.Snapshot(ctx)
		return other.Address == m.Address && err == nil && s.ETagOf(m.To.Kind, m.To.Name) != ""
	})
}

// End lets the next write begin.
func (w *Write) End() {
	if w.apply != nil {
		w.apply.mu.Unlock()
	}
}

// Defer registers the function that removes Keeps from the object. The Finish of a later write calls it.
func (w *Write) Defer(release func(context.Context) error) {
	if len(w.Keeps) > 0 {
		w.release = release
		w.apply.waiting = append(w.apply.waiting, w)
	}
}

// Await waits until the written object serves the addresses that it takes.
func (w *Write) Await(ctx context.Context) error { return awaitArrival(ctx, w.cluster, w.incoming) }

// Finish completes the earlier writes and deletes that were waiting only for this one. Await must have succeeded.
func (w *Write) Finish(ctx context.Context) (err error) {
	if len(w.Takes) == 0 {
		return nil
	}

	for _, earlier := range w.apply.waiting {
		waited := len(earlier.kept) > 0
		earlier.kept = without(earlier.kept, w.Takes)
		if waited && len(earlier.kept) == 0 {
			err = errors.Join(err, earlier.release(ctx))
		}
	}

	return errors.Join(err, w.deleteOrphans(ctx))
}

// deleteOrphans deletes the destroyed objects whose addresses have all arrived.
func (w *Write) deleteOrphans(ctx context.Context) error {
	moves, err := readMoves(ctx, w.cluster, "")
	if err != nil {
		return err
	}

	arrived := slices.DeleteFunc(slices.Clone(moves), func(m move) bool { return !m.Shared })
	outstanding := without(moves, append(addresses(arrived), w.Takes...))

	// A director that missed the plan reports the move only now that both objects have the address.
	sources := slices.Clone(w.incoming)
	for _, m := range arrived {
		if !hasSource(sources, m.From, m.on) && slices.Contains(w.Takes, m.Address) {
			sources = append(sources, m)
		}
	}
	sources = append(sources, w.onOtherDirectors(ctx, sources)...)

	for _, m := range sources {
		if !m.Orphaned || len(movesFrom(outstanding, m.From)) > 0 {
			continue
		}

		// The delete also removes the addresses that other writes have taken, so those must be served too.
		if err := awaitArrival(ctx, w.cluster, movesFrom(arrived, m.From)); err != nil {
			return err
		}
		err = errors.Join(err, w.deleteSource(ctx, m))
	}
	return err
}

// onOtherDirectors repeats the moves of destroyed objects for the directors that have the old object without the new one,
// and so report no move.
func (w *Write) onOtherDirectors(ctx context.Context, moves []move) (more []move) {
	if !slices.ContainsFunc(moves, func(m move) bool { return m.Orphaned }) {
		return nil
	}

	for name, s := range w.cluster.CurrentSnapshots(ctx) {
		d := w.cluster.Directors[name]
		for _, m := range moves {
			known := hasSource(moves, m.From, d) || hasSource(more, m.From, d)
			if m.Orphaned && !known && s.OwnershipOf(m.From.Kind, m.From.Name).Released {
				more = append(more, move{m.VIPMove, d})
			}
		}
	}
	return more
}

// deleteSource deletes the old object of a move from one director, and adds a failure to Missed.
func (w *Write) deleteSource(ctx context.Context, m move) error {
	// With an owner, the director keeps an object that a resource has claimed meanwhile.
	err := m.on.Client.Delete(ctx, m.From.Kind, m.From.Name, client.DeleteOptions{Owner: rand.Text()})

	if s, readErr := m.on.Snapshot(ctx); err != nil && readErr == nil {
		w.Missed = append(w.Missed, spec.MissedChange{
			Director: m.on.Name,
			Kind:     m.From.Kind,
			Key:      m.From.Name,
			Deleted:  true,
			ETag:     s.ETagOf(m.From.Kind, m.From.Name),
			// The object has no owner if an earlier apply destroyed its resource.
			Owners: strings.Fields(s.OwnershipOf(m.From.Kind, m.From.Name).Owner),
		})
	}
	return err
}

// hasSource reports whether any of the moves leaves an object on a director.
func hasSource(moves []move, source spec.Subject, on *cluster.Director) bool {
	return slices.ContainsFunc(moves, func(m move) bool { return m.on == on && m.From == source })
}

func movesFrom(moves []move, source spec.Subject) []move {
	return slices.DeleteFunc(slices.Clone(moves), func(m move) bool { return m.From != source })
}

// matching returns the reachable directors whose snapshot from the start of the apply has a property.
func matching(ctx context.Context, directors []*cluster.Director, has func(*spec.Snapshot) bool) []*cluster.Director {
	matches := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (bool, error) {
		s, err := d.Snapshot(ctx)
		return err == nil && has(s), err
	}).Values()

	return slices.DeleteFunc(slices.Clone(directors), func(d *cluster.Director) bool { return !matches[d.Name] })
}

// readMoves returns the moves that the directors report now.
func readMoves(ctx context.Context, c *cluster.Cluster, plan string) (moves []move, _ error) {
	all := slices.Collect(maps.Values(c.Directors))
	isReachable := func(*spec.Snapshot) bool { return true }
	directors := matching(ctx, all, isReachable)
	read := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) ([]spec.VIPMove, error) {
		return d.Client.VIPMoves(ctx, c.Origin, plan)
	})

	// One response is enough, because the write itself reports or skips a director that has failed.
	if len(read.Values()) == 0 {
		return nil, errors.Join(slices.Collect(maps.Values(read.Errs()))...)
	}

	for _, d := range directors {
		for _, m := range read[d.Name].Value {
			moves = append(moves, move{m, d})
		}
	}
	return moves, nil
}

// Planned returns the addresses that an earlier plan moves, if this process may be applying that plan.
func Planned(ctx context.Context, c *cluster.Cluster) []netip.Addr {
	moves, _ := readMoves(ctx, c, "") // the write reports a failure
	return addresses(slices.DeleteFunc(moves, func(m move) bool { return !m.Planned }))
}

func addresses(moves []move) (all []netip.Addr) {
	for _, m := range moves {
		all = append(all, m.Address)
	}
	slices.SortFunc(all, netip.Addr.Compare)
	return slices.Compact(all)
}

func without(moves []move, vips []netip.Addr) []move {
	return slices.DeleteFunc(slices.Clone(moves), func(m move) bool { return slices.Contains(vips, m.Address) })
}
