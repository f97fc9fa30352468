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
		"both change":                 {current, current, true, true},
		"a retry after the backup":    {current, planned, true, true},
		"the backup catches up":       {planned, current, true, false},
		"either director may be last": {planned, current, false, true},
	} {
		before, after := map[string]spec.VRRPInstance{"d1": test.d1, "d2": test.d2}, map[string]spec.VRRPInstance{"d1": planned, "d2": planned}
		if got := needsHold(before, after, []*cluster.Director{{Name: "d2"}}, test.activeKnown); got != test.want {
			t.Errorf("%s: needsHold is %t, want %t", name, got, test.want)
		}
	}
}
