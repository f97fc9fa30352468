package ipvssettings

import (
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/impact"
)

func TestPlanSaysWhichRemovedSysctlsStayOn(t *testing.T) {
	t.Parallel()
	on, off := new(true), new(false)
	for name, tt := range map[string]struct {
		before, after *spec.IPVSSysctls
		want          string
	}{
		"all are removed":  {&spec.IPVSSysctls{IPForward: on, Conntrack: on}, nil, "sysctls.ip_forward and sysctls.conntrack,"},
		"one is removed":   {&spec.IPVSSysctls{IPForward: on, Conntrack: on}, &spec.IPVSSysctls{IPForward: on}, "off sysctls.conntrack,"},
		"set to false":     {&spec.IPVSSysctls{IPForward: on}, &spec.IPVSSysctls{IPForward: off}, ""},
		"false is removed": {&spec.IPVSSysctls{IPForward: off}, nil, ""},
		"another sysctl":   {&spec.IPVSSysctls{SloppyTCP: on}, nil, ""},
	} {
		diags := settingsImpact(impact.Change[spec.IPVSSettings]{
			Snapshots: map[string]*spec.Snapshot{"d1": {}},
			Before:    map[string]impact.Present[spec.IPVSSettings]{"d1": {Spec: spec.IPVSSettings{Sysctls: tt.before}}},
			After:     map[string]spec.IPVSSettings{"d1": {Sysctls: tt.after}},
			Known:     func(...string) bool { return true },
		})

		var got string
		for _, d := range diags {
			got += d.Detail()
		}
		if (got == "") != (tt.want == "") || !strings.Contains(got, tt.want) {
			t.Errorf("%s: the plan says %q, want %q", name, got, tt.want)
		}
	}
}

func TestRemovingSyncWarnsOnlyIfNoneIsDerived(t *testing.T) {
	t.Parallel()
	before := impact.Present[spec.IPVSSettings]{Spec: st.Decode[spec.IPVSSettings](`"connection_sync":{"interface":"eth0"}`)}
	for name, tt := range map[string]struct {
		desired, planned spec.Desired
		warns            bool
	}{
		"plain":            {desired: st.State(), warns: true},
		"recommended":      {desired: st.State(st.Web(`"recommended":true`))},
		"by the same plan": {desired: st.State(), planned: st.State(st.Web(`"recommended":true`))},
		"on no VIP":        {desired: st.State(st.Web(`"recommended":true`), st.Instance("vi", 101)), warns: true},
	} {
		s := st.Snapshot(tt.desired, "vi")
		diags := settingsImpact(impact.Change[spec.IPVSSettings]{
			Snapshots: map[string]*spec.Snapshot{"d1": s, "d2": s},
			Before:    map[string]impact.Present[spec.IPVSSettings]{"d1": before, "d2": before},
			Planned:   func(spec.Subject, string) spec.Desired { return tt.planned },
			Known:     func(...string) bool { return true },
		})
		if (len(diags) > 0) != tt.warns {
			t.Errorf("%s: the plan says %v", name, diags)
		}
	}
}
