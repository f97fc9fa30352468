package stacks

import (
	"fmt"
	"slices"
	"time"
)

// statusLag is how long status may trail what the client gets: a check needs up to three timeouts, and a partner a poll.
const statusLag = 8 * time.Second

// response is a request that succeeded.
type response struct {
	id     int
	at     time.Time
	server string
}

// history is what the client and the operator saw, in order of time.
type history struct {
	began, ended time.Time
	responses    []response
	failures     int
	statuses     []Status
}

// gap returns the longest time without a response in a period.
func (h history) gap(from, to time.Time) (longest time.Duration) {
	for _, r := range h.responses {
		if r.at.After(from) && r.at.Before(to) {
			longest, from = max(longest, r.at.Sub(from)), r.at
		}
	}
	return max(longest, to.Sub(from))
}

// servers returns the directors that served the client since a time, with one entry for each turn.
func (h history) servers(since time.Time) (names []string) {
	for _, r := range h.responses {
		if r.at.After(since) {
			names = append(names, r.server)
		}
	}
	return slices.Compact(names)
}

// lost counts the acknowledged writes that are not stored.
func (h history) lost(stored map[int]bool) (n int) {
	for _, r := range h.responses {
		if !stored[r.id] {
			n++
		}
	}
	return n
}

// checkStatuses returns an error for the first status that contradicts the client.
func (h history) checkStatuses() error {
	for _, status := range h.statuses {
		from, to := status.Asked.Add(-statusLag), status.Answered
		if from.Before(h.began) {
			continue
		}

		// An outage that has just begun shows in the client's history only after a request's timeout.
		shown := to.Add(min(requestTimeout, h.ended.Sub(to)))

		switch neverServed, alwaysServed := h.gap(from, to) == to.Sub(from), h.gap(from, shown) < requestTimeout; {
		case neverServed && status.AllIsWell:
			return fmt.Errorf("status hides an outage at %s:\n%s", to.Format(time.TimeOnly), status.Text)
		case alwaysServed && status.reportsOutage():
			return fmt.Errorf("status reports an outage at %s, but the client is served:\n%s", to.Format(time.TimeOnly), status.Text)
		}
	}
	return nil
}
