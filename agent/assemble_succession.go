package agent

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/succession"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// newArbiter constructs the component that picks the successor of an active director.
func (a *Agent) newArbiter() *succession.Arbiter {
	s := a.sys

	return succession.New(succession.Config{
		Own:          a.reporter.Election,
		Partners:     s.Partners.Known,
		UnicastPeers: func(instance string) int { return len(s.Running().VRRPInstances[instance].UnicastPeers) },
		Succeed:      s.Engine.Succeed,
		GiveWay:      s.Engine.GiveWay,
		DoubtSilence: s.Engine.DoubtSilence,
		Read: func(ctx context.Context, partner string) (spec.Election, error) {
			return s.Partners.Election(ctx, partner, false)
		},
	})
}
