package ownership

import (
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	planned "github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

// Each planned resource matches its predecessors again, so unrelated ones would make a large plan quadratic.
func TestPredecessorsOfAGroupBelongToItsService(t *testing.T) {
	t.Parallel()
	p := NewTransfers(nil, &planned.State{})
	for _, key := range []string{"web/a", "web2/a", "old/a"} {
		p.AddLeaving("d1", server(key), "owner", "", nil)
	}
	p.AddRename("d1", service("old"), "new")

	for name, want := range map[string][]cluster.ObjectID{
		"web": {group("web"), server("web/a")},
		"new": {group("new"), group("old"), server("old/a")},
	} {
		if got := p.byDirector["d1"].predecessors(group(name)); !slices.Equal(got, want) {
			t.Errorf("%s: %v, want %v", name, got, want)
		}
	}
}
