package lifecycle

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

// revertedReporter warns of the drift that the agents have repaired by themselves, which no attribute can show any more. The
// zero value is ready for use.
type revertedReporter struct {
	reported sync.Map // by director
}

// report adds one warning for each of the directors that no earlier call has covered.
func (r *revertedReporter) report(ctx context.Context, diags *diag.Diagnostics, directors []*cluster.Director) {
	for _, d := range directors {
		s, err := d.Snapshot(ctx)
		if err != nil || s.RevertedDrift.Total == 0 {
			continue
		}

		// Terraform merges warnings with the same summary, so the summary names the director.
		if _, covered := r.reported.LoadOrStore(d.Name, true); !covered {
			diags.AddWarning("Drift Was Reverted on "+d.Name, describeReverted(s.RevertedDrift))
		}
	}
}

func describeReverted(reverted spec.RevertedDrifts) string {
	var lines []string
	for _, d := range reverted.Latest {
		lines = append(lines, "  "+spec.Printable(d.String()))
	}
	if more := reverted.Total - len(reverted.Latest); more > 0 {
		lines = append(lines, fmt.Sprintf("  and %d more: see the agent's log", more))
	}

	return "Another program changed the director's kernel, and the agent undid that:\n\n" + strings.Join(lines, "\n") +
		"\n\nTo keep such a change, make it in the configuration. If it recurs, find the program and stop it. " +
		"This warning ends about a day after the last repair."
}
