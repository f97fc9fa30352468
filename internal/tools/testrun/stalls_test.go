package main

import (
	"testing"
	"time"
)

func TestOnlyAStallNearATestAndInItsOwnLabCounts(t *testing.T) {
	at := func(second int) time.Time { return time.Unix(int64(second), 0) }
	parallel := []event{
		{Package: "a", Action: "run", Time: at(0)}, {Package: "a", Action: "cont", Time: at(100)}, {Package: "a", Action: "fail", Time: at(200)},
	}

	for name, c := range map[string]struct {
		stall  stall
		counts bool
	}{
		"of its guest":            {stall{at(150), time.Second, "a"}, true},
		"of the host":             {stall{at(150), time.Second, ""}, true},
		"of another guest":        {stall{at(150), time.Second, "b"}, false},
		"just before it":          {stall{at(95), time.Second, "a"}, true},
		"while it waited":         {stall{at(50), time.Second, "a"}, false},
		"reported after its end":  {stall{at(210), 20 * time.Second, "a"}, true},
		"beginning after its end": {stall{at(210), time.Second, "a"}, false},
	} {
		if got := longestStall([]stall{c.stall}, parallel); (got == c.stall.length) != c.counts {
			t.Errorf("a stall %s: got %s, want it to count: %t", name, got, c.counts)
		}
	}
}
