package main

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	// aftermath is how long a stall can still fail a test that begins after it, for example through a failover that it has caused.
	aftermath = 10 * time.Second
	// reportDelay is how much later than a failure the stall that has caused it may be reported.
	reportDelay = 2 * time.Second
)

// stall is a time in which the host, a guest or a VM has stood still.
type stall struct {
	end    time.Time
	length time.Duration
	// pkg is the package whose guest or VM it was, or "" for the host.
	pkg string
}

// measureHostStalls returns the host's stalls during some work.
func measureHostStalls(work func()) (stalls []stall) {
	ctx, stop := context.WithCancel(context.Background())
	go func() {
		defer stop()
		work()
	}()

	testmark.WatchStalls(ctx, func(length time.Duration) { stalls = append(stalls, stall{end: time.Now(), length: length}) })
	return stalls
}

// longestStall returns the length of the longest stall that may have failed a test, or 0. events are the test's own.
func longestStall(stalls []stall, events []event) (longest time.Duration) {
	first, last := events[0], events[len(events)-1]

	// A parallel test waits for its turn after its first event.
	began := first.Time
	for _, e := range events {
		if e.Action == "cont" {
			began = e.Time
		}
	}

	for _, s := range stalls {
		concernsTest := s.pkg == "" || s.pkg == first.Package
		overlaps := s.end.After(began.Add(-aftermath)) && s.end.Add(-s.length).Before(last.Time.Add(reportDelay))
		if concernsTest && overlaps {
			longest = max(longest, s.length)
		}
	}
	return longest
}
