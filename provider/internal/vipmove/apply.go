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
	// mu is held from Begin to End by a write that takes part in a move.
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
type Write struct {
	// Takes are the addresses that the object gets while another one still has them.
	Takes []netip.Addr
	// Keeps are the addresses that the object must keep until their new object serves them.
	Keeps []netip.Addr
	// Ambiguous means that the new object may never come.
	Ambiguous bool
	// Missed has the deletes of old objects that failed in Finish. Those objects have no resource that could repeat them.
	Missed []spec.MissedChange

	apply          *Apply
	cluster        *cluster.Cluster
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
	if len(matching(ctx, o.Directors, func(s *spec.Snapshot) bool { return s.MovesVIPs })) == 0 {
		return &Write{}, nil
	}
	a.mu.Lock()
	w := &Write{apply: a, cluster: c}
	moves, err := readMoves(ctx, c, o.Plan)
	for _, earlier := range a.waiting {
		moves = append(moves, earlier.kept...) // its write may have used up the notes
	}
	var outgoing []move
	for _, m := range moves {
		isOwn := func(s spec.Subject) bool {
			return s.Kind == o.ID.Kind && (s.Name == o.ID.Key || s.Name == m.on.KeyOf(o.ID))
		}
		switch wanted := slices.Contains(o.VIPs, m.Address); {
		case wanted && isOwn(m.To) && (m.Shared || !m.Contested):
			m.To.Name = o.ID.Key
			w.incoming = append(w.incoming, m)
		case wanted, !isOwn(m.From), o.Deletes && !m.Planned:
		case m.Shared:
			outgoing = append(outgoing, m)
		default:
			m.Contested = false // this write is the other half
			w.kept = append(w.kept, m)
		}
	}
	outgoing = slices.DeleteFunc(outgoing, func(m move) bool { return awaitsWrite(ctx, m, w.kept) })
	w.kept = without(w.kept, addresses(outgoing)) // the new object need not be on every director
	w.Takes, w.Keeps = addresses(w.incoming), addresses(w.kept)
	w.Ambiguous = slices.ContainsFunc(w.kept, func(m move) bool { return m.Ambiguous })
	if err != nil || len(w.incoming)+len(w.kept)+len(outgoing) == 0 {
		w.End()
		return &Write{}, err
	}
	return w, awaitArrival(ctx, c, outgoing)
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
		if earlier.kept = without(earlier.kept, w.Takes); waited && len(earlier.kept) == 0 {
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
	sources := slices.Clone(w.incoming)
	for _, m := range arrived { // a director that missed the plan sees the move only now
		known := slices.ContainsFunc(sources, func(other move) bool { return other.on == m.on && other.From == m.From })
		if !known && slices.Contains(w.Takes, m.Address) {
			sources = append(sources, m)
		}
	}
	for _, m := range append(sources, w.onOtherDirectors(ctx, sources)...) {
		sameSource := func(other move) bool { return other.From == m.From }
		if !m.Orphaned || slices.ContainsFunc(outstanding, sameSource) {
			continue
		}
		if err := awaitArrival(ctx, w.cluster, slices.DeleteFunc(slices.Clone(arrived), func(other move) bool { return !sameSource(other) })); err != nil {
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
		for _, m := range moves {
			d := w.cluster.Directors[name]
			known := slices.ContainsFunc(slices.Concat(moves, more), func(other move) bool { return other.on == d && other.From == m.From })
			if m.Orphaned && !known && s.OwnershipOf(m.From.Kind, m.From.Name).Released {
				more = append(more, move{m.VIPMove, d})
			}
		}
	}
	return more
}

func (w *Write) deleteSource(ctx context.Context, m move) error {
	// With an owner, the director keeps an object that a resource has claimed meanwhile.
	err := m.on.Client.Delete(ctx, m.From.Kind, m.From.Name, client.DeleteOptions{Owner: rand.Text()})
	if s, unread := m.on.Snapshot(ctx); err != nil && unread == nil {
		w.Missed = append(w.Missed, spec.MissedChange{
			Director: m.on.Name, Kind: m.From.Kind, Key: m.From.Name, Deleted: true, ETag: s.ETagOf(m.From.Kind, m.From.Name),
			Owners: strings.Fields(s.OwnershipOf(m.From.Kind, m.From.Name).Owner), // none if an earlier apply destroyed it
		})
	}
	return err
}

// matching returns the reachable directors whose snapshot from the start of the apply has a property.
func matching(ctx context.Context, directors []*cluster.Director, has func(*spec.Snapshot) bool) []*cluster.Director {
	knows := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) (bool, error) {
		s, err := d.Snapshot(ctx)
		return err == nil && has(s), err
	}).Values()
	return slices.DeleteFunc(slices.Clone(directors), func(d *cluster.Director) bool { return !knows[d.Name] })
}

func readMoves(ctx context.Context, c *cluster.Cluster, plan string) (moves []move, _ error) {
	directors := matching(ctx, slices.Collect(maps.Values(c.Directors)), func(s *spec.Snapshot) bool { return s.MovesVIPs || s.SharesVIPs })
	read := cluster.InParallel(ctx, directors, func(ctx context.Context, d *cluster.Director) ([]spec.VIPMove, error) {
		return d.Client.VIPMoves(ctx, c.Origin, plan)
	})
	if len(read.Values()) == 0 { // otherwise the write reports or skips a director that has failed
		return nil, errors.Join(slices.Collect(maps.Values(read.Errs()))...)
	}
	for _, d := range directors {
		for _, m := range read[d.Name].Value {
			moves = append(moves, move{m, d})
		}
	}
	return moves, nil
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
