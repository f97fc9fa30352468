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

// The agent starts after 1 s, and its election ends after 4 s.
func TestStatusWaitsUntilThereIsNoProblem(t *testing.T) {
	t.Parallel()
	for wait, want := range map[time.Duration]string{
		0: "false file does not exist", 2 * time.Second: "2s true <nil>", time.Minute: "4s false <nil>",
	} {
		synctest.Test(t, func(t *testing.T) {
			var out strings.Builder
			began := time.Now()
			wrong, err := reportWhenWell(t.Context(), view.ScreenOf(&out), wait, func(on view.Screen) (bool, error) {
				if time.Since(began) < time.Second {
					return false, fs.ErrNotExist
				}
				fmt.Fprint(on, time.Since(began), " ")
				return time.Since(began) < 4*time.Second, nil
			})
			if got := out.String() + fmt.Sprint(wrong, err); got != want {
				t.Errorf("--wait %s: got %q, want %q", wait, got, want)
			}
		})
	}
}
