package lineage

import (
	"slices"
	"time"
)

// maxSamples bounds a trail. Its newer half keeps every sample.
const maxSamples = 256

// sample is the last time at which a primary was seen at a position.
type sample struct {
	At       time.Time `json:"at"`
	Position uint64    `json:"position"`
}

// trail has the past positions of a primary in one stream. Both times and positions ascend.
type trail []sample

func (t trail) with(next sample) trail {
	t = slices.DeleteFunc(t, func(s sample) bool { return s.Position >= next.Position })
	if len(t) < maxSamples {
		return append(t, next)
	}

	thinned := t[:0]
	for i, s := range t {
		if i%2 == 1 || i >= maxSamples/2 {
			thinned = append(thinned, s)
		}
	}
	return append(thinned, next)
}

// atMost returns a position that the primary had not passed at some time. A gap in the trail can only raise the result,
// so missing samples never make a replica look more current than it was.
func (t trail) atMost(at time.Time) (position uint64, known bool) {
	for _, s := range t {
		if !s.At.Before(at) {
			return s.Position, true
		}
	}
	return 0, false
}
