package httpapi

import (
	"net/netip"
	"sync"
	"time"
)

const (
	// refusalWindow is the time over which rejected requests are counted.
	refusalWindow = time.Minute
	// maxExplainedRefusals is how many rejections per source are explained and logged in a window. It is enough for human error.
	maxExplainedRefusals = 20
	// maxSources bounds the memory. When it is reached, a new window begins for all sources.
	maxSources = 10_000
)

// refusalCounter counts rejected requests by source. Above the limit, a rejection is neither explained nor logged, which
// keeps the log from filling up. It does not block a source, because one client could then lock out others behind the same
// address. Tokens are protected from guessing by their length.
type refusalCounter struct {
	mu       sync.Mutex
	since    time.Time
	bySource map[string]int
}

func newRefusalCounter() *refusalCounter { return &refusalCounter{bySource: map[string]int{}} }

// add counts a rejection, and reports whether it is to be explained and logged.
func (f *refusalCounter) add(source string, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()
	key := sourceNetwork(source)
	if now.Sub(f.since) >= refusalWindow || len(f.bySource) >= maxSources {
		f.since, f.bySource = now, map[string]int{}
	}
	f.bySource[key]++
	return f.bySource[key] <= maxExplainedRefusals
}

// sourceNetwork returns the network that one sender may have: for IPv6 a /64.
func sourceNetwork(source string) string {
	address, err := netip.ParseAddr(source)
	if err != nil || address.Unmap().Is4() {
		return source
	}
	prefix, err := address.WithZone("").Prefix(64)
	if err != nil {
		return source
	}
	return prefix.String()
}
