package matrix

import (
	"slices"
	"testing"
)

func TestDrawCoversEveryPossiblePair(t *testing.T) {
	t.Parallel()
	impossible := []pair{{NoCheck, PageMoves}, {TCPCheck, PageMoves}}

	for seed := range uint64(5) {
		rows := Draw(seed)
		if len(rows) > 50 {
			t.Errorf("seed %d draws %d rows, which take too long", seed, len(rows))
		}

		for i, first := range dimensions {
			for j := i + 1; j < len(dimensions); j++ {
				for _, a := range first.drawn {
					for _, b := range dimensions[j].drawn {
						occurs := slices.ContainsFunc(rows, func(r Row) bool { return r[i] == a && r[j] == b })
						if want := !slices.Contains(impossible, pair{a, b}); occurs != want {
							t.Errorf("seed %d: %s occurs with %s: %t", seed, a, b, occurs)
						}
					}
				}
			}
		}
	}
}

func TestDrawDependsOnlyOnTheSeed(t *testing.T) {
	t.Parallel()
	first := Draw(1)

	if again := Draw(1); !slices.Equal(first, again) {
		t.Errorf("the same seed draws\n%v\nand\n%v", first, again)
	}
	if slices.Equal(first, Draw(2)) {
		t.Error("two seeds draw the same rows")
	}
}
