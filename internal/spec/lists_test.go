package spec

import "testing"

func TestCountAgreesWithItsNumber(t *testing.T) {
	t.Parallel()
	for n, want := range []string{"0 connections", "1 connection", "2 connections"} {
		if got := Count(n, "connection"); got != want {
			t.Errorf("%q, want %q", got, want)
		}
	}
}
