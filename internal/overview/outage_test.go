package overview

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Advice to assign the role would create a second primary if another member has that role already.
func TestOnlyStandbysMeansThatNoMemberMayHaveTheRole(t *testing.T) {
	t.Parallel()
	member := func(state spec.VRRPInstanceState) spec.ClusterDirector {
		instances := map[string]spec.VRRPInstanceStatus{"db": {VRRPInstanceState: state}}
		return spec.ClusterDirector{Status: &spec.Status{VRRPInstances: instances}}
	}
	standby := member(spec.VRRPInstanceState{State: spec.InstanceFault, LocalService: spec.Answer{Reason: spec.ReasonStandby}})

	for name, test := range map[string]struct {
		third spec.ClusterDirector
		want  bool
	}{
		"is a standby too": {standby, true},
		"is not a member":  {spec.ClusterDirector{Status: &spec.Status{}}, true},
		"is unreachable":   {spec.ClusterDirector{}, false},
		"is eligible":      {member(spec.VRRPInstanceState{State: spec.InstanceBackup}), false},
	} {
		d := diagnosis{Cluster: spec.Cluster{Directors: []spec.ClusterDirector{standby, standby, test.third}}}
		if got := d.hasOnlyStandbys("db"); got != test.want {
			t.Errorf("the third director %s: got %t, want %t", name, got, test.want)
		}
	}
}
