package impact

import (
	"strings"
	"testing"
)

func TestWarningNamesAtMostTenServers(t *testing.T) {
	t.Parallel()
	for keys, want := range map[string]string{
		"a b c d e f g h i j":   "a, b, c, d, e, f, g, h, i and j",
		"a b c d e f g h i j k": "a, b, c, d, e, f, g, h, i, j and 1 more",
	} {
		if got := listServers(strings.Fields(keys)); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
