package rollout

import (
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// CarriesAnything is the TrafficTest of host-wide settings, which affect all traffic of a director.
func CarriesAnything(s *spec.Snapshot, _ string) bool { return serving.HoldsAny(s) }

// TrafficTest reports whether the traffic of an object goes through a director.
type TrafficTest func(s *spec.Snapshot, key string) bool
