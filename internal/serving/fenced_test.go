package serving_test

import (
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestMissedDeletionOfAFencedServiceWithholdsItsServers(t *testing.T) {
	t.Parallel()
	state := st.State(st.Web(`"on_failure":"remove","drain_timeout":"0s"`))
	stale, current := st.Snapshot(state), st.Snapshot(state)
	clear(current.VirtualServers)
	current.MissedChanges = []spec.MissedChange{
		{Director: "d1", Kind: spec.KindVirtualServer, Key: "web", Deleted: true, ETag: stale.ETagOf(spec.KindVirtualServer, "web")},
	}

	got := serving.Cluster{"d1": stale, "d2": current, "d3": nil}.Fenced("d1")
	if want := []string{st.Key(1), st.Key(2)}; !slices.Equal(got, want) {
		t.Errorf("Fenced = %v, want %v", got, want)
	}
}
