package system

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/localservice"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/drain"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Acquiring implements vrrp.Config.OnAcquiring.
func (s *System) Acquiring(moves []vrrp.Move) {
	all := make([]drain.Move, len(moves))
	for i, m := range moves {
		all[i] = drainMove(m)
		if m.Silence > 0 {
			s.Learner.NoteTakeover(m.Silence)
		}
	}
	s.Drains.Acquiring(all)
}

// Releasing implements vrrp.Config.OnReleasing.
func (s *System) Releasing(m vrrp.Move) { s.Drains.Releasing(drainMove(m)) }

func drainMove(m vrrp.Move) drain.Move {
	id := drain.RouterID{Interface: m.Interface, Family: m.Family, VirtualRouterID: m.VirtualRouterID}
	return drain.Move{Router: id, Peer: m.Peer, Requested: m.Requested}
}

// DrainFailure implements drain.Config.Failure. Only trackers that prove the service count, so a director in maintenance drains.
func (s *System) DrainFailure(instance string) drain.Failure {
	d := s.Running()
	v, exists := d.VRRPInstances[instance]
	if !exists {
		return drain.Failure{} // it is being renamed or deleted
	}

	if reason := s.Lineage.Fence(v); reason != "" {
		return drain.Failure{Reason: reason, Demoted: true}
	}

	host := s.trackedHost(d)
	failure := s.serviceFailure(host, instance)
	if failure.Demoted || failure.Stopped {
		return failure
	}

	if network := s.Reach.State(instance); network.Reason == spec.ReasonCutOff {
		failure.Reason = network.Detail
	}
	if err := s.Carrier(v.Interface); err != nil {
		failure.Reason = err.Error()
	}

	// The successor of a primary is another primary, so what a stalled one commits after it resumes would be lost.
	failure.Stalled = failure.Reason != "" && !host.Member(instance).FollowsPrimary()
	return failure
}

// ReturnPriority implements drain.Config.ReturnPriority. Only a derived drain_timeout of 0s waits, because idle connections would
// survive a short absence without it.
func (s *System) ReturnPriority(instance string) int {
	derived := s.Derived().Instances[instance]
	if derived == nil || derived.DrainTimeout == nil || *derived.DrainTimeout != 0 {
		return 0
	}

	// The successor of a primary is another primary, which is as good as a demotion.
	member := s.trackedHost(s.Running()).Member(instance)
	preempts, delay := member.Preemption()
	if !preempts || delay.Std() >= drain.MaxStall || member.FollowsPrimary() {
		return 0
	}
	return member.BestPriority()
}

func (s *System) trackedHost(d spec.Desired) localservice.Host {
	return localservice.Host{Desired: d, Script: s.Checker.ScriptState, Service: s.Balancer.Service, Carrier: s.Carrier}
}

func (s *System) serviceFailure(host localservice.Host, instance string) drain.Failure {
	answer := host.Trackers(instance)
	if answer.Verdict != spec.VerdictNo {
		return drain.Failure{}
	}

	member := host.Member(instance)
	return drain.Failure{
		Reason:  answer.Detail,
		Errors:  slices.ContainsFunc(member.ProvingScripts(), s.Checker.GetsErrors),
		Stopped: member.HasStopped(),
		Demoted: answer.Reason == spec.ReasonStandby || s.tracksDemoted(host.Desired.VRRPInstances[instance]),
	}
}

func (s *System) tracksDemoted(v spec.VRRPInstance) bool {
	for script, track := range v.TrackScripts {
		if !track.Inverse && s.Checker.Demoted(script) {
			return true
		}
	}
	return false
}

// Carrier returns why an interface is down, or nil.
func (s *System) Carrier(iface string) error {
	_, err := s.Host.Links.Carrier(iface)
	return err
}
