// Package shrink reduces the input of a failed randomized test to what the failure needs.
package shrink

import "slices"

// Rounds returns the shortest part of s, a list of rounds of steps, that it finds to fail. It tries ever shorter ones until
// no step can be omitted or fails returns stop.
func Rounds[S ~[][]T, T any](s S, fails func(S) (failed, stop bool)) S {
	if len(s) > 1 { // the round that failed is the last one
		failed, stop := fails(s[len(s)-1:])
		if failed {
			s = s[len(s)-1:]
		}
		if stop {
			return s
		}
	}
	for size := (countSteps(s) + 1) / 2; size > 0; size /= 2 {
		for at := 0; at < countSteps(s); {
			shorter := without(s, at, size)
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

func countSteps[T any](s [][]T) (n int) {
	for _, round := range s {
		n += len(round)
	}
	return n
}

// without removes some steps, counted over all rounds, and rounds that have none left.
func without[T any](s [][]T, at, size int) (shorter [][]T) {
	n := 0
	for _, round := range s {
		left := slices.DeleteFunc(slices.Clone(round), func(T) bool {
			n++
			return n > at && n <= at+size
		})
		if len(left) > 0 {
			shorter = append(shorter, left)
		}
	}
	return shorter
}
