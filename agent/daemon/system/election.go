package system

import (
	"context"
	"errors"
	"maps"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// PreserveElection lets OwnElection identify the instances after the engine has stopped, which their drains depend on.
func (s *System) PreserveElection(ctx context.Context) {
	e, err := s.Engine.Election(ctx)
	if err != nil {
		return
	}

	for name, is := range e.Instances {
		e.Instances[name] = spec.ElectionState{
			State:           spec.InstanceInitialize,
			VirtualRouterID: is.VirtualRouterID,
			Interval:        is.Interval,
			Interface:       is.Interface,
			Source:          is.Source,
			VIPs:            is.VIPs,
		}
	}
	s.preserved.Store(&e)
}

// OwnElection returns this director's part in all elections.
func (s *System) OwnElection(ctx context.Context) (spec.Election, error) {
	e, err := s.Engine.Election(ctx)
	if preserved := s.preserved.Load(); preserved != nil && errors.Is(err, vrrp.ErrNotRunning) {
		return spec.Election{Instances: maps.Clone(preserved.Instances)}, nil
	}

	running := s.Running().VRRPInstances
	for name, is := range e.Instances {
		if v := running[name]; !v.TracksPrimaryInterface() {
			is.NoCarrier = s.Carrier(is.Interface) != nil
			e.Instances[name] = is
		}
	}
	return e, err
}
