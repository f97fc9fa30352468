package auth

import (
	"net/netip"
	"sync"
	"time"
)

const (
	// rejectionWindow is the time over which rejected requests are counted.
	rejectionWindow = time.Minute
	// maxLoggedRejections is how many rejections per source are explained and logged in a window. It is enough for human error.
	maxLoggedRejections = 20
	// maxSources bounds the memory. When it is reached, a new window begins for all sources.
	maxSources = 10_000
)

// rejectionCounter counts rejected requests by source and credential. Above the limit, a rejection is neither explained nor logged, which
// keeps the log from filling up. It does not block a source, because one client could then lock out others behind the same
// address. Tokens are protected from guessing by their length.
type rejectionCounter struct {
	mu       sync.Mutex
	since    time.Time
	bySource map[rejectedSender]int
}

// rejectedSender includes the caller, so that other rejections from the same address cannot hide the use of an expired token.
type rejectedSender struct{ network, caller string }

func newRejectionCounter() *rejectionCounter {
	return &rejectionCounter{bySource: map[rejectedSender]int{}}
}

// add counts a rejection, and reports whether it is to be explained and logged. caller is "" for an unknown credential.
func (f *rejectionCounter) add(source, caller string, now time.Time) bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	key := rejectedSender{sourceNetwork(source), caller}
	if now.Sub(f.since) >= rejectionWindow || len(f.bySource) >= maxSources {
		f.since = now
		f.bySource = map[rejectedSender]int{}
	}

	f.bySource[key]++
	return f.bySource[key] <= maxLoggedRejections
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
