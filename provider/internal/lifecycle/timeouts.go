package lifecycle

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/hashicorp/terraform-plugin-framework-timeouts/resource/timeouts"
	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/resource/schema"
)

// defaultTimeout bounds a change when the configuration does not. A director that does not answer is given up long
// before, and drain_timeout usually ends a destroy.
const defaultTimeout = 20 * time.Minute

// TimeoutsModel holds the timeouts of a resource.
type TimeoutsModel struct {
	Timeouts timeouts.Value `tfsdk:"timeouts"`
}

// OperationTimeouts returns the attribute and its name.
func (p *TimeoutsModel) OperationTimeouts() (timeouts.Value, string) { return p.Timeouts, "timeouts" }

// TimeoutDefaultText ends the first sentence in the description of a timeout.
const TimeoutDefaultText = ", such as `90s`; the default is `20m`."

// TimeoutsAttribute returns the schema of timeouts.
func TimeoutsAttribute(ctx context.Context) schema.Attribute {
	return timeouts.Attributes(ctx, timeouts.Opts{
		Create: true, Update: true, Delete: true,
		CreateDescription: "How long the directors have to make the object" + TimeoutDefaultText +
			" Then what was made is deleted again.",
		UpdateDescription: "How long the directors have to change it" + TimeoutDefaultText + " Then the state says " +
			"how far it went, and the next apply goes on. A change after which directors drop each other's adverts is " +
			"finished on all of them.",
		DeleteDescription: "How long a destroy waits for the directors, and for the connections of real " +
			"servers to end" + TimeoutDefaultText + " When it is over, the destroy fails, the directors go on " +
			"waiting until the `drain_timeout`, and the next destroy finds out how far they are.",
	})
}

// withTimeout bounds a change by the timeout of its operation; verb is Create, Update or Delete. The caller defers end,
// which adds an error if the time was over.
func (r *clusterResource[Spec, State, M]) withTimeout(ctx context.Context, diags *diag.Diagnostics, m M, verb string,
	timeout func(timeouts.Value, context.Context, time.Duration) (time.Duration, diag.Diagnostics),
) (_ context.Context, limit time.Duration, end func()) {
	of, attribute := m.OperationTimeouts()
	limit, problems := timeout(of, ctx, defaultTimeout)
	diags.Append(problems...)
	ctx, cancel := context.WithTimeout(ctx, limit)
	return ctx, limit, func() {
		if errors.Is(ctx.Err(), context.DeadlineExceeded) && diags.HasError() {
			diags.AddError(r.unableTo(verb),
				fmt.Sprintf("It took longer than %s: see what the other errors say, or raise %s.", limit, attribute))
		}
		cancel()
	}
}
