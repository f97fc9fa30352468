package connsync

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
)

// A new or reinstalled director can learn a connection before it gets the service. Its conntrack entry is then missing,
// and IPVS would discard it anyway: whether a connection keeps conntrack entries is fixed when it is created.

// expiryDelay is how long the kernel may take to end a replaced connection, which deletes its conntrack entry.
const expiryDelay = 50 * time.Millisecond

// Refetch copies the connections of all peers again. Call it when a service has gained source NAT, or conntrack has been turned on.
func (l *Learner) Refetch() {
	s := l.currentSession()
	if s != nil {
		s.refetch()
	}
}

func (s *session) refetch() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, p := range s.peers {
		if p.isAlive() && len(s.cache.index) > 0 {
			s.noteGap(p)
		}
	}
}

// untranslated returns the known connections of a chunk that have a conntrack entry on the peer, and none here.
func (s *session) untranslated(ctx context.Context, c control) (records []record) {
	if len(c.sourcePorts) == 0 {
		return nil
	}

	own, err := s.sourcePorts(ctx, c.records)
	s.noteConntrackError(receiving, err)
	if err != nil {
		return nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	for i, r := range slices.Collect(recordsIn(c.records)) {
		at, known := s.cache.index[r.key()]
		translatedThere := i < len(c.sourcePorts) && c.sourcePorts[i] != 0
		translatedHere := i < len(own) && own[i] != 0
		if known && translatedThere && !translatedHere {
			records = append(records, slices.Clone(s.cache.slots[at].record))
		}
	}
	return records
}

// translate makes the kernel re-create some connections, and then imports conntrack entries.
func (s *session) translate(ctx context.Context, stale []record, entries []conntrack.Entry) error {
	var records []record
	for _, r := range stale {
		// Only an active record with another server replaces a connection.
		active := r.withFlags(r.uint32At(flagsAt) &^ flagInactive)
		const serverPortAt = portsAt + 4
		elsewhere := slices.Clone(active)
		elsewhere[serverPortAt] ^= 0x80
		records = append(records, elsewhere, active, r)
	}

	if len(records) > 0 {
		if err := s.feed(ctx, records); err != nil {
			return err
		}
		sleep(ctx, expiryDelay)
	}

	s.importEntries(ctx, entries)
	return nil
}
