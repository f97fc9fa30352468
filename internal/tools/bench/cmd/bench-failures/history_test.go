package main

import (
	"testing"
	"time"
)

func TestFiguresOfAHistory(t *testing.T) {
	t.Parallel()

	type figures struct {
		outage, untilD2 float64
		moves           int
		endsOnD2        bool
	}

	// Each character is the result of one second: a director's number, or a failure.
	for results, want := range map[string]figures{
		"1111":     {untilD2: 4},
		"1122":     {untilD2: 3, moves: 1, endsOnD2: true},
		"1-1---22": {outage: 4, untilD2: 7, moves: 1, endsOnD2: true},
		"1212":     {untilD2: 2, moves: 3},
		"12---":    {outage: 3, untilD2: 2, moves: 1},
		"---":      {outage: 3, untilD2: 3},
	} {
		var h history
		for _, c := range results {
			h.ended = h.ended.Add(time.Second)
			h.results = append(h.results, result{h.ended, map[rune]string{'1': "d1", '2': "d2"}[c]})
		}

		got := figures{h.outage().Seconds(), h.timeUntil(d2, h.began).Seconds(), h.moves(), h.endsOn(d2)}
		if got != want {
			t.Errorf("%s: got %+v, want %+v", results, got, want)
		}
	}
}
