package system

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// PlacementEvents receives after an event that may change which rule keeps a VIP where it is. It has one reader.
func (s *System) PlacementEvents() chan struct{} {
	s.initPlacement.Do(func() { s.placement = make(chan struct{}, 1) })
	return s.placement
}

func affectsPlacement(e spec.Event) bool {
	if e.Kind == spec.KindVirtualServer || e.Kind == spec.KindCheckScript {
		return e.Type == spec.EventStateChanged || e.Type == spec.EventPathFailed || e.Type == spec.EventPathRestored
	}
	return e.Kind == spec.KindVRRPInstance
}
