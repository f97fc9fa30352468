package connsync

import (
	"context"
	"errors"
	"iter"
	"net/netip"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// A sync record lacks the source port that source NAT has chosen. So for each record that this host sends, the agent reads
// the port from conntrack and sends it too, and the other agents create the same conntrack entry. The entries share the
// timeouts of the records, and IPVS deletes them with its connections.
//
// A nat connection without source NAT is copied too while conntrack is on. A stateful firewall on the successor would otherwise drop
// what its server sends.

// Conntrack is the kernel's conntrack table.
type Conntrack interface {
	Export(context.Context, []conntrack.Entry) error
	Import(context.Context, []conntrack.Entry) error
}

// translations is the state of the copying. session.mu guards it.
type translations struct {
	// The listener adds to waiting. copying does not change while copyTranslations works on it.
	waiting, copying *queue
	wake             chan struct{}
	// failure is the last error of the conntrack table, at the time failed.
	failure error
	failed  time.Time
}

// entryOf returns the conntrack entry of a record, with source port 0. ok is false if it has none.
func entryOf(r record, sources Sources) (_ conntrack.Entry, ok bool) {
	if sources == nil || !r.mayBeTranslated() {
		return conntrack.Entry{}, false
	}

	client, virtual, server := r.endpoints()
	source := sources(r.protocol(), client, virtual)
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

// admit reports whether a message fits into the queue, and then has it copied. The caller must hold s.mu.
func (s *session) admit(size int, stage stages) bool {
	if !s.translations.waiting.reserve(size) {
		s.fallBehind(stage)
		return false
	}

	goroutine.Wake(s.translations.wake)
	return true
}

// noteSent queues the records of a message that this host has sent, before the cache observes them. The caller must hold s.mu.
func (s *session) noteSent(records iter.Seq[record], messageSize int) {
	if s.Sources() == nil || !s.admit(messageSize, sendingPorts) {
		return
	}

	for r := range records {
		if r.mayBeTranslated() {
			s.translations.waiting.addOutgoing(r, s.cache)
		}
	}
}

// noteTranslated queues a peer's message. The caller must hold s.mu.
func (s *session) noteTranslated(c control) {
	if s.admit(c.size(), receiving) {
		s.translations.waiting.addIncoming(c)
	}
}

// appendEntries appends the conntrack entries that a message describes.
func (s *session) appendEntries(entries []conntrack.Entry, c control) []conntrack.Entry {
	sources, ports := s.Sources(), c.sourcePorts
	for r := range recordsIn(c.records) {
		if len(ports) == 0 {
			break
		}

		if e, ok := entryOf(r, sources); ok && ports[0] != 0 {
			e.Source = netip.AddrPortFrom(e.Source.Addr(), ports[0])
			entries = append(entries, e)
		}
		ports = ports[1:]
	}
	return entries
}

// copyTranslations works off the queue until the context is done, and once more after that.
func (s *session) copyTranslations(ctx context.Context) {
	t, x := &s.translations, &exporter{session: s}
	uncanceled := context.WithoutCancel(ctx)
	var entries []conntrack.Entry

	for last := false; !last; {
		select {
		case <-ctx.Done():
			last = true
		case <-t.wake:
		}

		s.mu.Lock()
		t.waiting, t.copying = t.copying, t.waiting
		s.mu.Unlock()

		for _, c := range t.copying.incoming {
			entries = s.appendEntries(entries[:0], c)
			s.importEntries(uncanceled, entries)
		}
		x.sendPorts(uncanceled, t.copying.outgoing)

		s.mu.Lock()
		t.copying.reset()
		s.mu.Unlock()
	}
}

func (s *session) importEntries(ctx context.Context, entries []conntrack.Entry) {
	if len(entries) > 0 {
		s.noteConntrackError(receiving, s.Conntrack.Import(ctx, entries))
	}
}

func (s *session) noteConntrackError(stage stages, err error) {
	if err == nil {
		return
	}

	s.mu.Lock()
	defer s.mu.Unlock()

	// The kernel replies within the request's system call, so a timeout means that the agent got no CPU time.
	if errors.Is(err, conntrack.ErrTimeout) {
		s.fallBehind(stage)
		return
	}

	s.translations.failure, s.translations.failed = err, time.Now()
}
