package drain

import (
	"fmt"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestTargetSelectsServers(t *testing.T) {
	t.Parallel()
	s := &spec.Snapshot{VirtualServers: map[string]spec.VirtualServerSnapshot{}}
	type servers = map[string]spec.Object[spec.RealServer, spec.RealServerState]
	leaving := spec.RealServerState{Drain: &spec.DrainState{Kind: spec.DrainRemoval}}
	s.VirtualServers["web"] = spec.VirtualServerSnapshot{RealServers: servers{"10.0.0.1:80": {}, "10.0.0.1:81": {}, "[fd00::1]:80": {}}}
	s.VirtualServers["mark"] = spec.VirtualServerSnapshot{RealServers: servers{"10.0.0.1:0": {}, "10.0.0.2:0": {Status: leaving}}}

	for arguments, want := range map[string]string{
		"10.0.0.1":        "[mark/10.0.0.1:0 web/10.0.0.1:80 web/10.0.0.1:81]",
		"10.0.0.1:0":      "[mark/10.0.0.1:0]",
		"web 10.0.0.1":    "[web/10.0.0.1:80 web/10.0.0.1:81]",
		"web 10.0.0.1:81": "[web/10.0.0.1:81]",
		"fd00:0::1":       "[web/[fd00::1]:80]",
		"[fd00::1]":       "[web/[fd00::1]:80]",
		"10.0.0.2":        "[]",
	} {
		target, err := ParseTarget(strings.Fields(arguments))
		if keys, _ := target.find(t.Context(), nil, s); err != nil || fmt.Sprint(keys) != want {
			t.Errorf("%s: %v, %v; want %s", arguments, keys, err, want)
		}
	}

	if _, err := ParseTarget([]string{"web"}); err == nil {
		t.Error("a virtual server alone is accepted")
	}
}
