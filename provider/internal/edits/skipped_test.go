package edits

import (
	"fmt"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
)

func TestSkipsAreReportedFromTheFirstWriteIfAWriteMayWait(t *testing.T) {
	editPlanned := st.Snapshot(st.State(st.Decode[spec.PlanNote](`"edit":{"compound":true}`).Put(spec.OwnershipKey(spec.KindVirtualServer, "web"))))
	movesVIPs := st.Snapshot(st.State())
	movesVIPs.MovesVIPs = true
	reports := []string{"early can_write=false", "late can_write=true"}
	type test struct {
		snapshot *spec.Snapshot
		rejects  bool
		want     []string
	}
	clusterstub.Run(t, map[string]test{
		"compound edit":        {snapshot: editPlanned, want: reports},
		"VIP move":             {snapshot: movesVIPs, want: reports},
		"no write can wait":    {snapshot: st.Snapshot(st.State())},
		"unreachable director": {},
		"rejected":             {snapshot: editPlanned, rejects: true},
	}, func(t *testing.T, c test) {
		stub, directors := clusterstub.New(t, c.snapshot)
		directors[0].RejectWrites(c.rejects)
		var skips Skips
		skip := func(owner string) map[string]error {
			update := spec.SkippedUpdate{Kind: spec.KindVirtualServer, Key: "web", Owner: owner}
			return skips.Add(t.Context(), stub.Origin, []*cluster.Director{stub.Directors["d1"]}, update).Errs()
		}

		if errs, writes := skip("early"), directors[0].Writes(); len(errs) > 0 || len(writes) > 0 {
			t.Fatalf("before the first write: %s, %v", writes, errs)
		}
		early, late := skips.BeforeWrite(t.Context(), stub.Origin), skip("late")
		if (early["d1"] != nil) != c.rejects || (late["d1"] != nil) != c.rejects {
			t.Errorf("the errors are %v and %v", early, late)
		}

		var got []string
		for _, report := range clusterstub.Bodies[spec.SkippedUpdates](t, directors[0]) {
			for _, update := range report.Updates {
				got = append(got, fmt.Sprintf("%s can_write=%t", update.Owner, report.CanWrite))
			}
		}
		if !slices.Equal(got, c.want) {
			t.Errorf("%q, want %q", got, c.want)
		}
	})
}
