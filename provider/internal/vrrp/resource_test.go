package vrrp

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestAWriteKeepsOnlyThePlansSpellingOfADefault(t *testing.T) {
	t.Parallel()
	planned := spec.VRRPInstance{Recommended: true, TrackPrimaryInterface: new(true)}

	same := withPlannedDefaults(planned, spec.VRRPInstance{Recommended: true, AcceptMode: new(true)})
	if same.AcceptMode != nil || same.TrackPrimaryInterface == nil {
		t.Errorf("the other spelling stays: %+v", same)
	}

	other := withPlannedDefaults(planned, spec.VRRPInstance{Recommended: true, AcceptMode: new(false), TrackPrimaryInterface: new(false)})
	if other.Accepts() || other.TracksPrimaryInterface() {
		t.Errorf("another value is hidden: %+v", other)
	}
}
