package serving_test

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

func TestDerivedSyncCountsOnlyWhileItReceives(t *testing.T) {
	t.Parallel()
	receiving := &spec.DerivedSyncState{Partners: []string{"d2"}}

	for name, c := range map[string]struct {
		web      spec.Change
		settings spec.IPVSSettings
		derived  *spec.DerivedSyncState
		want     bool
	}{
		"no sync":                {web: st.Web(), want: true},
		"sync daemon":            {web: st.Web(), settings: spec.IPVSSettings{ConnectionSync: &spec.ConnectionSync{}}},
		"derived":                {web: st.Web(`"recommended":true`), derived: receiving},
		"derived, no partner":    {web: st.Web(`"recommended":true`), derived: &spec.DerivedSyncState{}, want: true},
		"derived for other ones": {web: st.Web(), derived: receiving, want: true},
		"no connections to sync": {web: st.Web(`"protocol":"udp","one_packet":true`)},
		"service on another VIP": {web: st.Web(`"address":"192.0.2.101"`)},
	} {
		s := st.Snapshot(st.State(c.web))
		s.DerivedSync = c.derived
		s.IPVSSettings = &spec.Object[spec.IPVSSettings, spec.IPVSSettingsState]{Spec: c.settings}

		if got := serving.HasUnsyncedConnections(s, "vi"); got != c.want {
			t.Errorf("%s: unsynced is %t", name, got)
		}
	}
}
