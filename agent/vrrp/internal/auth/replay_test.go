package auth

import (
	"net/netip"
	"sync/atomic"
	"testing"
	"time"
)

var epoch = time.Unix(1_800_000_000, 0)

func at(seconds int) time.Time { return epoch.Add(time.Duration(seconds) * time.Second) }

func TestHistory_Check(t *testing.T) {
	t.Parallel()
	type advert struct {
		elapsed, senderClock, ownClock int // in seconds
		want                           Verdict
	}
	for name, c := range map[string]struct {
		window  time.Duration
		adverts []advert
	}{
		"replays":             {5, []advert{{0, 0, 0, Fresh}, {1, 1, 1, Fresh}, {1, 1, 1, Duplicate}, {2, 0, 2, Replayed}, {60, 0, 60, Stale}}},
		"unseen recording":    {5, []advert{{0, 0, 0, Fresh}, {60, 1, 60, Stale}}},
		"skew":                {5, []advert{{0, -6, 0, Stale}, {0, 6, 0, Stale}, {0, -5, 0, Skewed}, {0, -2, 0, Fresh}}},
		"own clock steps":     {5, []advert{{0, 0, 0, Fresh}, {1, 1, 900, Skewed}, {2, 2, -900, Skewed}, {3, 1, 900, Stale}, {4, 4, 4, Fresh}}},
		"sender is corrected": {5, []advert{{0, 0, 0, Fresh}, {1, 900, 1, Skewed}, {2, 2, 2, Fresh}, {3, 1, 3, Replayed}}},
		"sender steps back":   {5, []advert{{0, 0, 0, Fresh}, {1, -900, 1, Stale}}},
		"monotonic":           {0, []advert{{0, -900, 0, Fresh}, {60, -899, 60, Fresh}, {900, -900, 900, Replayed}}},
	} {
		var h History
		for i, a := range c.adverts {
			m := Mark{netip.MustParseAddr("192.0.2.12"), SequenceAt(at(a.senderClock)), time.Duration(a.elapsed) * time.Second}
			if got := h.Check(m, at(a.ownClock), c.window*time.Second); got != a.want {
				t.Errorf("%s, advert %d: verdict %d, want %d", name, i, got, a.want)
			}
		}
	}
}

func TestNext_GrowsUnlessReceiversWouldRejectIt(t *testing.T) {
	t.Parallel()
	var last atomic.Int64
	const window, in2038 = 5 * time.Second, 400_000_000
	for i, step := range []struct {
		clock  int
		window time.Duration
		want   Sequence
	}{
		{0, window, SequenceAt(epoch)},
		{0, window, SequenceAt(epoch) + 1},
		{-5, window, SequenceAt(epoch) + 2},
		{-900, 0, SequenceAt(epoch) + 3},
		{-900, window, SequenceAt(at(-900))},
		{in2038, 0, SequenceAt(at(in2038))},
	} {
		if got := Next(&last, at(step.clock), step.window); got != step.want {
			t.Errorf("step %d: %x, want %x", i, got, step.want)
		}
	}
}
