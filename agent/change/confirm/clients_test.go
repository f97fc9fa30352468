package confirm

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestRollbackKeepsTheRestriction(t *testing.T) {
	const wide, narrow, mistake = `"clients":{"allow":["10.0.0.0/8"]}`, `"clients":{"allow":["10.0.0.0/24"]}`, `"scheduler":"sh"`
	renamed := st.Web(narrow, mistake)
	renamed.Key = "shop"
	staged, endOfStage := []spec.Change{st.Stage(st.State(st.Web(wide)))}, spec.Change{Kind: spec.KindStage, Key: "web"}
	for name, c := range map[string]struct {
		prepare, write []spec.Change
		rolledBack     bool
		want           string
	}{
		"only the list":      {nil, []spec.Change{st.Web(narrow)}, false, narrow},
		"with a mistake":     {nil, []spec.Change{st.Web(narrow, mistake)}, true, narrow},
		"its removal":        {nil, []spec.Change{st.Web(mistake)}, true, wide},
		"the end of a stage": {staged, []spec.Change{st.Web(narrow, mistake), endOfStage}, true, narrow},
		"a rename":           {nil, []spec.Change{st.Server(3), {Kind: spec.KindVirtualServer, Key: "web"}, renamed}, true, narrow},
	} {
		f := newDirector(st.With(st.State(st.Web(wide)), c.prepare...))
		err := f.write(t, New(f), "", nil, c.write...)
		if got := staging.Effective(f.desired).VirtualServers["web"]; isRolledBack(err) != c.rolledBack || !spec.Equal(got, st.Web(c.want).Value) {
			t.Errorf("%s: error %v, scheduler %s and clients %v, want %s", name, err, got.Scheduler, got.Clients, c.want)
		}
	}
}
