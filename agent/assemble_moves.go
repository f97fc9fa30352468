package agent

import (
	"context"

	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/moves"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// assembleConfirmer constructs the component that undoes a move to a director that does not serve.
func (a *Agent) assembleConfirmer() {
	s := a.sys

	s.Confirmer = moves.New(moves.Config{
		Name:            s.Config.Name,
		Running:         s.Running,
		LocalService:    a.reporter.LocalService,
		HooksBusy:       s.Hooks.Busy,
		Working:         s.Witness.Working,
		Probe:           s.Witness.Confirm,
		Clients:         s.Host.Clients,
		Partners:        s.Partners.Known,
		ReturnObstacles: s.Gate.ReturnObstacles,
		Yield:           s.Engine.Yield,
		Ledger:          store.LedgerOf[moves.Demotion](s.Store, ledgerDemoted),
		Publish:         s.Publish,
		Log:             s.Log,

		State: func(instance string) spec.InstanceState {
			status, _ := s.Engine.InstanceStatus(instance)
			return status.State
		},
		Election: func(ctx context.Context, partner string) (spec.Election, error) {
			return s.Partners.Election(ctx, partner, false)
		},
		Changed: func() {
			a.invalidateSnapshot()
			s.Gate.Trigger()
		},
	})
}
