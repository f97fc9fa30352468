package soak

import "slices"

// Shrink returns the shortest schedule it can find that still fails. It asks `fails` about ever shorter ones,
// until none of the parts can be left out or `fails` has no more time, which it says by stop.
func Shrink(s Schedule, fails func(Schedule) (failed, stop bool)) Schedule {
	if len(s) > 1 { // the round that failed is the last one
		failed, stop := fails(s[len(s)-1:])
		if failed {
			s = s[len(s)-1:]
		}
		if stop {
			return s
		}
	}
	for size := (s.steps() + 1) / 2; size > 0; size /= 2 {
		for at := 0; at < s.steps(); {
			shorter := s.without(at, size)
			if len(shorter) == 0 {
				break
			}
			failed, stop := fails(shorter)
			if failed {
				s = shorter
			} else {
				at += size
			}
			if stop {
				return s
			}
		}
	}
	return s
}

func (s Schedule) steps() (n int) {
	for _, round := range s {
		n += len(round)
	}
	return n
}

// without leaves out some steps, counted over all rounds, and rounds that have none left.
func (s Schedule) without(at, size int) (shorter Schedule) {
	n := 0
	for _, round := range s {
		left := slices.DeleteFunc(slices.Clone(round), func(Step) bool {
			n++
			return n > at && n <= at+size
		})
		if len(left) > 0 {
			shorter = append(shorter, left)
		}
	}
	return shorter
}
