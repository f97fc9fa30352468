package vrrp

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
)

func TestNeedsHold(t *testing.T) {
	current := newMember(100, spec.InstanceBackup).before
	planned := current
	planned.VirtualRouterID++
	for name, test := range map[string]struct {
		d1, d2            spec.VRRPInstance
		activeKnown, want bool
	}{
		"both change":                 {d1: current, d2: current, activeKnown: true, want: true},
		"a retry after the backup":    {d1: current, d2: planned, activeKnown: true, want: true},
		"the backup catches up":       {d1: planned, d2: current, activeKnown: true, want: false},
		"either director may be last": {d1: planned, d2: current, activeKnown: false, want: true},
	} {
		before := map[string]spec.VRRPInstance{"d1": test.d1, "d2": test.d2}
		after := map[string]spec.VRRPInstance{"d1": planned, "d2": planned}
		if got := needsHold(before, after, []*cluster.Director{{Name: "d2"}}, test.activeKnown); got != test.want {
			t.Errorf("%s: needsHold is %t, want %t", name, got, test.want)
		}
	}
}
