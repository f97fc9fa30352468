package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
)

// defaultTimeout bounds a change when the configuration does not. Requests to an unreachable director time out much sooner,
// and drain_timeout usually bounds a destroy.
const defaultTimeout = 20 * time.Minute

// TimeoutsModel holds the timeouts of a resource.
type TimeoutsModel struct {
	Timeouts timeouts.Value `tfsdk:"timeouts"`
}

// OperationTimeouts returns the attribute.
func (p *TimeoutsModel) OperationTimeouts() timeouts.Value { return p.Timeouts }

// TimeoutNotes has what only one resource adds to the descriptions of its timeouts. Each is empty or complete sentences.
type TimeoutNotes struct{ Create, Update, Delete string }

// TimeoutsAttribute returns the schema of timeouts.
func TimeoutsAttribute(ctx context.Context, notes TimeoutNotes) schema.Attribute {
	describe := func(verb, onTimeout, note string) string {
		return strings.TrimSpace("How long to wait for the directors to " + verb + " the object, such as `90s`. Defaults to `20m`." +
			" On timeout, " + onTimeout + ". " + note)
	}

	return timeouts.Attributes(ctx, timeouts.Opts{
		Create: true, Update: true, Delete: true,
		CreateDescription: describe("create", "the creation is rolled back", notes.Create),
		UpdateDescription: describe("update", "the state records the progress and the next apply continues", notes.Update),
		DeleteDescription: describe("delete", "the destroy fails and the next destroy continues", notes.Delete),
	})
}

// withTimeout bounds a change by the timeout of its operation; verb is Create, Update or Delete. The caller defers end,
// which adds an error if the timeout expired.
func (r *clusterResource[Spec, State, M]) withTimeout(ctx context.Context, diags *diag.Diagnostics, m M, verb string,
	timeout func(timeouts.Value, context.Context, time.Duration) (time.Duration, diag.Diagnostics),
) (_ context.Context, limit time.Duration, end func()) {
	of := m.OperationTimeouts()
	limit, problems := timeout(of, ctx, defaultTimeout)
	diags.Append(problems...)

	// A configured timeout also replaces the time for which a write waits for new real servers.
	if explicit, _ := timeout(of, ctx, 0); explicit > 0 {
		ctx = client.WithStartupWait(ctx, explicit)
	}

	ctx, cancel := context.WithTimeout(ctx, limit)
	return ctx, limit, func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) && diags.HasError() {
			diags.AddError(r.unableTo(verb),
				fmt.Sprintf("The operation took longer than %s: check the other errors, or raise timeouts.", limit))
		}
		cancel()
	}
}
