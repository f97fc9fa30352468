package provider

import (
	"context"
	"errors"
	"net/http"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// An interrupted provider would undo the half-finished create: see TestInterruptInTheMiddleOfACreateLeavesNothing.
func TestKilledProviderNeitherCleansUpNorRecords(t *testing.T) {
	t.Parallel()
	directors := newDirectors(t, "d1", "d2")
	created := func() bool { return len(directors["d1"].store.Desired().CheckScripts) == 1 }
	ctx, kill := context.WithCancel(t.Context())
	defer kill()
	directors["d2"].setFault(func(w http.ResponseWriter, r *http.Request) bool {
		if r.Method != http.MethodPut || r.URL.Query().Has("dry_run") {
			return false
		}
		lab.Eventually(t, "d1 has the script", created)
		kill()
		return hangUp(w, r)
	})
	w := newStandIn(t, withDefaults)
	plan, err := w.Plan(ctx, providerBlock(directors)+goodScript)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := w.Apply(ctx, plan); !errors.Is(err, context.Canceled) || !created() || len(w.State()) != 0 {
		t.Errorf("error %v, state %v, the script is on d1: %t", err, w.State(), created())
	}
	if output, _ := w.ApplySaved(t.Context(), plan); !strings.Contains(output, "Saved plan is stale") {
		t.Errorf("the second apply of the plan: %q", output)
	}
}
