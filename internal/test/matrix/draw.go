package matrix

import (
	"math/rand/v2"
	"slices"
)

// pair has two values, in the order of their dimensions.
type pair [2]Value

// candidates is how many rows compete for each place. More give a few rows less.
const candidates = 20

// Draw returns rows in which every possible pair of drawn values occurs. The same seed gives the same rows.
func Draw(seed uint64) (rows []Row) {
	random := rand.New(rand.NewPCG(seed, 0))
	missing := possiblePairs()
	random.Shuffle(len(missing), func(i, j int) { missing[i], missing[j] = missing[j], missing[i] })

	for len(missing) > 0 {
		isMissing := map[pair]bool{}
		for _, p := range missing {
			isMissing[p] = true
		}

		// Starting from a missing pair ensures progress.
		best := randomRowWith(random, missing[0])
		for range candidates {
			if r := improve(randomRowWith(random, missing[0]), missing[0], isMissing); r.worth(isMissing) > best.worth(isMissing) {
				best = r
			}
		}

		rows = append(rows, best)
		missing = slices.DeleteFunc(missing, best.covers)
	}
	return rows
}

func possiblePairs() (all []pair) {
	for i, first := range dimensions {
		for _, second := range dimensions[i+1:] {
			for _, a := range first.drawn {
				for _, b := range second.drawn {
					if RowOf(a, b, HTTPCheck).isPossible() {
						all = append(all, pair{a, b})
					}
				}
			}
		}
	}
	return all
}

func randomRowWith(random *rand.Rand, p pair) Row {
	for {
		values := []Value{p[0], p[1]}
		for _, d := range dimensions {
			values = append(values, d.drawn[random.IntN(len(d.drawn))])
		}
		if r := RowOf(values...); r.isPossible() {
			return r
		}
	}
}

// improve gives each dimension its best value in turn, and keeps the pair.
func improve(r Row, kept pair, isMissing map[pair]bool) Row {
	worth := r.worth(isMissing)
	for i, d := range dimensions {
		for _, v := range d.drawn {
			other := r
			other[i] = v
			if !other.isPossible() || !other.covers(kept) {
				continue
			}
			if w := other.worth(isMissing); w > worth {
				r, worth = other, w
			}
		}
	}
	return r
}

// worth counts the missing pairs that a row covers. A row on the emulated kernel takes several times as long, so it counts less.
func (r Row) worth(isMissing map[pair]bool) (n int) {
	for i, a := range r {
		for _, b := range r[i+1:] {
			if isMissing[pair{a, b}] {
				n++
			}
		}
	}

	if r.NeedsNftables() {
		n--
	}
	return n
}

func (r Row) covers(p pair) bool { return r.Has(p[0]) && r.Has(p[1]) }
