package report

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Election returns this director's part in the VRRP elections, with the facts in yield_on that order the successors.
func (r *Reporter) Election(ctx context.Context) (spec.Election, error) {
	e, err := r.OwnElection(ctx)
	promoted := r.Lineage.Promoted()

	for name, s := range e.Instances {
		// An agent that has just started would rank last until its router responds, although the connections may be here.
		if s.Claim.Cause == spec.VacancyRejoined && r.Reach.State(name).Reason == spec.ReasonChecksPending {
			s.Claim = spec.ElectionClaim{}
		}
		if s.Claim.Exists() {
			s.Claim.ServiceFails = r.yieldsForService(name, s.State)
			s.Claim.NetworkFails = r.yieldsForNetwork(name)
			s.Claim.Defers = s.Claim.Defers || r.Probation.FailedTakeover(name) != "" || r.Shutdown.Begun.Load()
		}
		if s.AwaitsSuccessor {
			s.Successor = r.Gate.Successor(name)
		}
		if s.State == spec.InstanceFault {
			s.Standby = r.localHost(r.Running()).Trackers(name).Reason == spec.ReasonStandby
		}
		s.Promoted = promoted[name]
		s.Baseline, s.Move = r.Probation.Baseline(name), r.Probation.Move(name)
		e.Instances[name] = s
	}

	r.Drains.Complete(e)
	return e, err
}

// yieldsForService reports whether the local service of an instance fails, and yield_on lets that move its VIPs.
func (r *Reporter) yieldsForService(name string, state spec.InstanceState) bool {
	d := r.Running()
	yields := d.GroupYieldsOn(d.VRRPInstances[name], spec.YieldOnService)
	return yields && r.localHost(d).Instance(name, spec.VRRPInstanceState{State: state}).Verdict == spec.VerdictNo
}

// yieldsForNetwork reports whether an instance may be cut off, and yield_on lets that move its VIPs.
func (r *Reporter) yieldsForNetwork(name string) bool {
	d := r.Running()
	mayBeCutOff := serving.MayBeCutOff(spec.VRRPInstanceState{Network: r.Reach.State(name)})
	return mayBeCutOff && d.GroupYieldsOn(d.VRRPInstances[name], spec.YieldOnNetwork)
}
