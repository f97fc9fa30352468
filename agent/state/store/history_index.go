package store

import (
	"maps"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// guaranteedShares is how many callers can each keep an equal part of the history, whatever the others write.
	guaranteedShares = 16
	// maxGaps bounds the callers whose evicted entries are tracked by name.
	maxGaps = 64
)

// indexedEntry is what eviction needs to know about an entry of the history.
type indexedEntry struct {
	sequence uint64
	size     int
	caller   string
	time     time.Time
}

// historyIndex decides which entries are evicted. Discovery writes without a request, and far more than people do, so it
// has a partition of its own. The zero value is empty.
type historyIndex struct {
	discovered, requested partition
	// last is the sequence number of the newest entry.
	last uint64
}

// add appends an entry.
func (x *historyIndex) add(sequence uint64, size int, e spec.HistoryEntry) {
	p := &x.requested
	if e.Author == spec.DiscoveryAuthor() {
		p = &x.discovered
	}
	p.add(indexedEntry{sequence: sequence, size: size, caller: e.Caller, time: e.Time})
	x.last = sequence
}

func (x *historyIndex) size() int { return x.discovered.size + x.requested.size }

// evict removes entries until each partition is within the limit, and returns them.
func (x *historyIndex) evict(limit int) []indexedEntry {
	return append(x.discovered.evict(limit), x.requested.evict(limit)...)
}

// partition is a part of the history with a size limit of its own.
type partition struct {
	size     int
	byCaller map[string]*callerEntries
}

// callerEntries has the entries of one caller, oldest first. It is never empty.
type callerEntries struct {
	size    int
	entries []indexedEntry
}

func (p *partition) add(e indexedEntry) {
	if p.byCaller == nil {
		p.byCaller = map[string]*callerEntries{}
	}
	if p.byCaller[e.caller] == nil {
		p.byCaller[e.caller] = &callerEntries{}
	}

	own := p.byCaller[e.caller]
	own.entries = append(own.entries, e)
	own.size += e.size
	p.size += e.size
}

func (p *partition) evict(limit int) (evicted []indexedEntry) {
	for p.size > limit {
		from := p.nextToEvict(limit)
		oldest := from.entries[0]
		evicted = append(evicted, oldest)

		from.entries = from.entries[1:]
		from.size -= oldest.size
		p.size -= oldest.size
		if len(from.entries) == 0 {
			delete(p.byCaller, oldest.caller)
		}
	}
	return evicted
}

// nextToEvict returns the caller that takes the most space, so that a busy one replaces its own entries. If all are
// within their guaranteed share, it returns the caller with the oldest entry, so that retired callers make room.
func (p *partition) nextToEvict(limit int) *callerEntries {
	var largest, oldest *callerEntries
	for _, c := range p.byCaller {
		if largest == nil || c.isLargerThan(largest) {
			largest = c
		}
		if oldest == nil || c.startsBefore(oldest) {
			oldest = c
		}
	}

	if largest.size > limit/guaranteedShares {
		return largest
	}
	return oldest
}

// isLargerThan compares by size. Of two equal callers, the one with the older entry counts as larger.
func (c *callerEntries) isLargerThan(other *callerEntries) bool {
	if c.size != other.size {
		return c.size > other.size
	}
	return c.startsBefore(other)
}

func (c *callerEntries) startsBefore(other *callerEntries) bool {
	return c.entries[0].sequence < other.entries[0].sequence
}

// historyGaps records what the history has lost, so that a query never mistakes a lost change for no change.
type historyGaps struct {
	// AnyCaller is the time until which changes by any caller may be missing.
	AnyCaller time.Time `json:"any_caller,omitzero"`
	// ByCaller has the time of each caller's newest evicted entry.
	ByCaller map[string]time.Time `json:"by_caller,omitempty"`
}

// add records evicted entries.
func (g *historyGaps) add(evicted []indexedEntry) {
	if g.ByCaller == nil {
		g.ByCaller = map[string]time.Time{}
	}
	for _, e := range evicted {
		g.ByCaller[e.caller] = later(g.ByCaller[e.caller], e.time)
	}

	for len(g.ByCaller) > maxGaps {
		g.addForAnyCaller(slices.MinFunc(slices.Collect(maps.Values(g.ByCaller)), time.Time.Compare))
	}
}

// addForAnyCaller records that any change until a time may be missing. That covers the earlier gaps of single callers.
func (g *historyGaps) addForAnyCaller(until time.Time) {
	g.AnyCaller = later(g.AnyCaller, until)
	maps.DeleteFunc(g.ByCaller, func(_ string, end time.Time) bool { return !end.After(until) })
}

// matching returns the gaps that may have had entries which match a filter.
func (g *historyGaps) matching(f spec.HistoryFilter) (gaps []spec.HistoryGap) {
	if !g.AnyCaller.IsZero() {
		gaps = append(gaps, spec.HistoryGap{Until: g.AnyCaller})
	}
	for _, caller := range slices.Sorted(maps.Keys(g.ByCaller)) {
		if f.Caller == "" || f.Caller == caller {
			gaps = append(gaps, spec.HistoryGap{Caller: caller, Until: g.ByCaller[caller]})
		}
	}
	return slices.DeleteFunc(gaps, func(gap spec.HistoryGap) bool { return gap.Until.Before(f.Since) })
}

// later returns the later of two times. The host's clock may have been set back between two entries.
func later(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
