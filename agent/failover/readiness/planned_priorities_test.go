package readiness

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestPartnerExpectsAPriorityOnlyWhileItIsAnnounced(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		var expected []int
		holder := &PlannedPriorities{Changed: func() {}, Partners: func() spec.Partners { return spec.Partners{"d2": "there"} }}
		backup := &PlannedPriorities{
			Expect: func(_ string, priority int) { expected = append(expected, priority) },
			Others: func(ctx context.Context) serving.Cluster {
				s := holderWith(proxyWorks, func(v *instanceObject) { v.Status.PlannedPriority = holder.Of("web") })
				<-ctx.Done() // d3 does not respond
				return serving.Cluster{"d1": s, "d3": nil}
			},
		}
		holder.Prompt = func(ctx context.Context, _ string) error {
			if backup.Read(ctx); ctx.Err() != nil {
				t.Error("the holder gives up while its partner waits for a third director")
			}
			return nil
		}

		holder.Announce(t.Context(), "web", 90)
		backup.Read(t.Context())

		if !slices.Equal(expected, []int{90}) {
			t.Errorf("the backup has expected %v, want [90]", expected)
		}
	})
}
