package connsync

import (
	"context"
	"net/netip"
	"slices"
	"sync"
	"time"
)

// A successor gets a burst of packets when it takes over, so it is most likely to lose the reports that it needs most.
// Each report is therefore repeated until a kernel reports the connection.
const (
	repeatInterval = 250 * time.Millisecond
	// repeatFor bounds the repeats of a report, and the time that they add to a stop.
	repeatFor = 2 * time.Second
	// maxRepeated is about what a backup daemon's default socket buffer holds. The newest reports are kept.
	maxRepeated = 1000
)

// reporter sends the connections that this director begins to forward to the other directors.
type reporter struct {
	*session
	// unconfirmed has the reports to repeat, oldest first. session.mu guards it.
	unconfirmed []sentReport
}

type sentReport struct {
	record record
	at     time.Time
}

// reportOpenings reports new connections until the context is done, and returns after the last repeat.
func (s *session) reportOpenings(ctx context.Context) {
	r := &reporter{session: s}
	watching, watched := context.WithCancel(context.WithoutCancel(ctx))
	var repeating sync.WaitGroup
	defer repeating.Wait()
	defer watched()

	repeating.Go(func() {
		for sleep(watching, repeatInterval) {
			r.repeat()
		}
		for r.repeat() {
			time.Sleep(repeatInterval)
		}
	})

	// Look up the configuration for each connection, because an apply may run meanwhile.
	current := func(protocol byte, virtual, server netip.AddrPort) (Destination, bool) {
		return s.Servers()(protocol, virtual, server)
	}
	if err := s.network.WatchOpenings(ctx, current, r.report); ctx.Err() == nil {
		s.Log.Warn("cannot report new connections; a failover may break those of its last seconds", "error", err)
	}
}

func (r *reporter) report(o Opening) {
	replacing, adding := o.records()

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.cache.isPastHandshake(adding) {
		return
	}

	r.send(replacing, adding)
	r.cache.observe(adding, Sent, r.now())

	excess := max(0, len(r.unconfirmed)+1-maxRepeated)
	r.unconfirmed = append(r.unconfirmed[excess:], sentReport{record: adding, at: time.Now()})
}

// repeat sends the unconfirmed reports again, and returns whether there were any.
func (r *reporter) repeat() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.unconfirmed = slices.DeleteFunc(r.unconfirmed, func(s sentReport) bool {
		return time.Since(s.at) > repeatFor || !r.cache.isLatest(s.record)
	})

	records := make([]record, len(r.unconfirmed))
	for i, s := range r.unconfirmed {
		records[i] = s.record
	}
	r.send(records...)
	return len(records) > 0
}

func (r *reporter) send(records ...record) {
	for _, message := range kernelMessages(records, r.syncID) {
		_ = r.network.Send(message) // as if it was lost
	}
}
