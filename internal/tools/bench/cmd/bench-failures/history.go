package main

import (
	"slices"
	"time"
)

// result is the end of a request. server is empty if the request failed.
type result struct {
	at     time.Time
	server string
}

// history is what was observed of a site. The results are in order, and lie between began and ended.
type history struct {
	began, ended time.Time
	results      []result
	// bothHeld is how long both directors had the VIP.
	bothHeld time.Duration
	// stall is the longest time for which the host kept the observer from running.
	stall time.Duration
}

func (h history) served() []result {
	return slices.DeleteFunc(slices.Clone(h.results), func(r result) bool { return r.server == "" })
}

// outage returns the longest time without a response during which a request failed.
func (h history) outage() (longest time.Duration) {
	lastResponse, failing := h.began, false
	for _, r := range h.results {
		if failing || r.server == "" {
			longest = max(longest, r.at.Sub(lastResponse))
		}
		if failing = r.server == ""; !failing {
			lastResponse = r.at
		}
	}
	return longest
}

// moves returns how often the responding server changed.
func (h history) moves() int {
	turns := slices.CompactFunc(h.served(), func(a, b result) bool { return a.server == b.server })
	return max(0, len(turns)-1)
}

// timeUntil returns the time from since to a director's next response, or to the end if there was none.
func (h history) timeUntil(director int, since time.Time) time.Duration {
	for _, r := range h.results {
		if r.at.After(since) && r.server == nodeName(director) {
			return r.at.Sub(since)
		}
	}
	return h.ended.Sub(since)
}

// endsOn reports whether a director, and no other, responded during the last interval.
func (h history) endsOn(director int) bool {
	recent := slices.DeleteFunc(h.served(), func(r result) bool { return h.ended.Sub(r.at) > interval })
	return len(recent) > 0 && !slices.ContainsFunc(recent, func(r result) bool { return r.server != nodeName(director) })
}
