package main

import (
	"fmt"
	"io/fs"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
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

func TestStatusWaitsForAnExpectedMove(t *testing.T) {
	t.Parallel()
	const (
		status  = `{"name":"d1","version":"1","ipvs":{"available":true},"vrrp_instances":{"web":{"state":"active"}}}`
		pending = `{"explanations":{"web":[{"holder":"d1","candidate":"d2","rule":"priority","detail":"it is about to preempt"}]}}`
	)

	for _, flag := range []string{"--cluster=false", "--cluster"} {
		var queries atomic.Int32
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path != "/v1/cluster" {
				fmt.Fprint(w, status)
				return
			}

			verdict := "{}"
			if queries.Add(1) == 1 {
				verdict = pending
			}
			fmt.Fprintf(w, `{"serving":%s,"directors":[{"name":"d1","status":%s}]}`, verdict, status)
		}))
		defer server.Close()

		if output, err := command(t, "status", "--check", "--wait", "1m", flag, server.URL); err != nil || queries.Load() != 2 {
			t.Errorf("%s: %d queries, want 2: %v\n%s", flag, queries.Load(), err, output)
		}
	}
}
