package sets

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestDifference(t *testing.T) {
	t.Parallel()
	long := make([]int, 2*maxSearched)
	for i := range long {
		long[i] = i
	}

	for name, test := range map[string]struct{ list, omitted, want []int }{
		"nil":                  {nil, nil, nil},
		"nothing omitted":      {[]int{2, 1}, nil, []int{2, 1}},
		"order and duplicates": {[]int{3, 1, 2, 3, 1}, []int{4, 1}, []int{3, 2, 3}},
		"equal":                {long, long, []int{}},
		"long":                 {long, long[2:], []int{0, 1}},
	} {
		before := slices.Clone(test.list)
		if diff := cmp.Diff(test.want, Difference(test.list, test.omitted)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", name, diff)
		}
		if !slices.Equal(test.list, before) {
			t.Errorf("%s: the list became %v", name, test.list)
		}
	}
}
