package system

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestOnlyADirectorWithAPartInTheVIPIsARival(t *testing.T) {
	t.Parallel()
	standby := spec.CheckScriptStatus{Check: spec.CheckFacts{Standby: true}}
	superseded := standby
	superseded.SupersededBy = "d1"
	for name, c := range map[string]struct {
		status            *spec.Status
		competes, unknown bool
	}{
		"unreachable":        {nil, true, true},
		"runs the script":    {&spec.Status{CheckScripts: map[string]spec.CheckScriptStatus{"primary": standby}}, true, false},
		"superseded":         {&spec.Status{CheckScripts: map[string]spec.CheckScriptStatus{"primary": superseded}}, false, false},
		"tracks another one": {&spec.Status{VRRPInstances: map[string]spec.VRRPInstanceStatus{"db": {}}}, true, true},
		"of another pair":    {&spec.Status{VRRPInstances: map[string]spec.VRRPInstanceStatus{"web": {}}}, false, true},
	} {
		rival, competes := rivalOn(spec.ClusterDirector{Name: "d2", Status: c.status}, "primary", []string{"db"})
		if competes != c.competes || (rival.Unknown != "") != c.unknown || rival.Check.Standby == c.unknown {
			t.Errorf("%s: %+v, competes %t", name, rival, competes)
		}
	}
}
