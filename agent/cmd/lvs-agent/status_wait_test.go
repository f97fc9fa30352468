package main

import (
	"fmt"
	"io/fs"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/cmd/lvs-agent/internal/view"
)

// The agent starts after 1 s, its election ends after 4 s, and the preferred director preempts the winner after 8 s.
func TestStatusWaitsUntilTheClusterHasSettled(t *testing.T) {
	t.Parallel()
	for wait, want := range map[time.Duration]string{
		0: "false file does not exist", 2 * time.Second: "2s true <nil>", 6 * time.Second: "6s false <nil>", time.Minute: "8s false <nil>",
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			began := time.Now()
			found, err := reportWhenSettled(t.Context(), view.ScreenOf(&out), wait, func(on view.Screen) (assessment, error) {
				if time.Since(began) < time.Second {
					return assessment{}, fs.ErrNotExist
				}
				fmt.Fprint(on, time.Since(began), " ")
				return assessment{hasProblem: time.Since(began) < 4*time.Second, expectsMove: time.Since(began) < 8*time.Second}, nil
			})
			if got := out.String() + fmt.Sprint(found.hasProblem, err); got != want {
				t.Errorf("--wait %s: got %q, want %q", wait, got, want)
			}
		})
	}
}
