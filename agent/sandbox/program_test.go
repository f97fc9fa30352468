package sandbox

import (
	"slices"
	"testing"
)

// Of two variables with one name, getenv(3) finds the first and a shell the last.
func TestGrantReplacesTheSearchPath(t *testing.T) {
	want := []string{servicePath, "PATHS=2"}
	if got := (request{Environment: want}).environment(); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
