package connsync

import (
	"context"
	"net/netip"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/kernel/conntrack"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// A sync record lacks the source port that source NAT has chosen. So for each record that this host sends, the agent reads
// the port from conntrack and sends it too, and the other agents create the same conntrack entry. The entries share the
// timeouts of the records, and IPVS deletes them with its connections.

// maxUntranslated bounds the records that wait for the conntrack table, in each direction.
const maxUntranslated = 100_000

// Conntrack is the kernel's conntrack table.
type Conntrack interface {
	Export(context.Context, []conntrack.Entry) error
	Import(context.Context, []conntrack.Entry) error
}

// translationQueue keeps netlink calls away from the goroutines that receive. session.mu guards it.
type translationQueue struct {
	outgoing []record
	incoming []conntrack.Entry
	wake     chan struct{}
	// failure is the last error of the conntrack table, at the time failed.
	failure error
	failed  time.Time
}

func (q *translationQueue) trigger() { goroutine.Wake(q.wake) }

func (q *translationQueue) fail(err error) {
	q.failure = err
	q.failed = time.Now()
}

// entryOf returns the conntrack entry of a record, with source port 0. ok is false unless its service has source NAT.
func entryOf(r record, sources Sources) (_ conntrack.Entry, ok bool) {
	if sources == nil || r.isTemplate() || !r.isNAT() {
		return conntrack.Entry{}, false
	}

	client, virtual, server := r.endpoints()
	source := sources(r.protocol(), virtual)
	return conntrack.Entry{
		Protocol: r.protocol(),
		Client:   client,
		Virtual:  virtual,
		Server:   server,
		Source:   netip.AddrPortFrom(source, 0),
		Timeout:  r.timeout(),
		Closed:   r.protocol() == unix.IPPROTO_TCP && !r.isOpen(),
	}, source.IsValid()
}

// noteSent queues a record that this host has sent. The caller must hold s.mu.
func (s *session) noteSent(r record, sources Sources) {
	if _, ok := entryOf(r, sources); ok && len(s.translations.outgoing) < maxUntranslated {
		s.translations.outgoing = append(s.translations.outgoing, r)
		s.translations.trigger()
	}
}

// noteTranslated queues the entries of a peer's message. The caller must hold s.mu.
func (s *session) noteTranslated(c control) {
	if len(s.translations.incoming) < maxUntranslated {
		s.translations.incoming = append(s.translations.incoming, s.entriesIn(c)...)
		s.translations.trigger()
	}
}

// entriesIn returns the conntrack entries that a message describes.
func (s *session) entriesIn(c control) (entries []conntrack.Entry) {
	if len(c.sourcePorts) == 0 {
		return nil
	}

	sources := s.Sources()
	for i, r := range slices.Collect(recordsIn(c.records)) {
		if e, ok := entryOf(r, sources); ok && i < len(c.sourcePorts) && c.sourcePorts[i] != 0 {
			e.Source = netip.AddrPortFrom(e.Source.Addr(), c.sourcePorts[i])
			entries = append(entries, e)
		}
	}
	return entries
}

// sourcePorts returns the source port of each record, which is 0 without source NAT. It is nil if all are 0.
func (s *session) sourcePorts(ctx context.Context, records []byte) (ports []uint16, _ error) {
	sources := s.Sources()
	if sources == nil {
		return nil, nil
	}

	all := slices.Collect(recordsIn(records))
	var entries []conntrack.Entry
	var positions []int
	for i, r := range all {
		if e, ok := entryOf(r, sources); ok {
			entries = append(entries, e)
			positions = append(positions, i)
		}
	}

	if err := s.Conntrack.Export(ctx, entries); err != nil {
		return nil, err
	}

	for i, e := range entries {
		// Skip an entry that is gone, or that predates a change of the source address.
		if e.Source.Addr() != sources(e.Protocol, e.Virtual) {
			continue
		}
		if ports == nil {
			ports = make([]uint16, len(all))
		}
		ports[positions[i]] = e.Source.Port()
	}
	return ports, nil
}

// copyTranslations works off the queue until the context is done, and once more after that.
func (s *session) copyTranslations(ctx context.Context) {
	for last := false; !last; {
		select {
		case <-ctx.Done():
			last = true
		case <-s.translations.wake:
		}

		s.mu.Lock()
		q := &s.translations
		outgoing, incoming := q.outgoing, q.incoming
		q.outgoing, q.incoming = nil, nil
		s.mu.Unlock()

		s.importEntries(context.WithoutCancel(ctx), incoming)
		for _, message := range kernelMessages(latest(outgoing), s.syncID) {
			c := control{kind: translated, from: s.id, records: message[messageHeader:]}
			var err error
			c.sourcePorts, err = s.sourcePorts(context.WithoutCancel(ctx), c.records)
			if c.sourcePorts != nil {
				_ = s.network.Send(c.encode(s.syncID)) // the next record of a connection repeats it
			}
			s.noteConntrackError(err)
		}
	}
}

// latest keeps the last record of each connection. A short connection has one for each of its states.
func latest(records []record) (kept []record) {
	last := make(map[key]int, len(records))
	for i, r := range records {
		last[r.key()] = i
	}

	for i, r := range records {
		if last[r.key()] == i {
			kept = append(kept, r)
		}
	}
	return kept
}

func (s *session) importEntries(ctx context.Context, entries []conntrack.Entry) {
	if len(entries) > 0 {
		s.noteConntrackError(s.Conntrack.Import(ctx, entries))
	}
}

func (s *session) noteConntrackError(err error) {
	if err != nil {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.translations.fail(err)
	}
}
