package drift

import (
	"slices"
	"testing"
)

func TestDriftOfALongListNamesOnlyTheDifference(t *testing.T) {
	type object struct {
		Allow []int `json:"allow"`
	}
	var all []int
	for n := range 1000 {
		all = append(all, n)
	}
	const want = "allow=[500 …] (1000 entries), want […] (999 entries)"
	if got := Describe(object{all}, object{slices.Concat(all[:500], all[501:])}, nil); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
