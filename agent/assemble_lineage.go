package agent

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/lineage"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// assembleLineage constructs the component that recognizes a superseded database.
func (a *Agent) assembleLineage() {
	s := a.sys

	s.Lineage = lineage.New(lineage.Config{
		Desired:  s.Store.Desired,
		Partners: s.Partners.Known,
		Status:   s.Partners.Status,
		Prompt:   s.Partners.DeliverReview,
		Ledger:   store.LedgerOf[lineage.Record](s.Store, ledgerLineage),
		Log:      s.Log,

		Active: func(instance string) bool {
			status, _ := s.Engine.InstanceStatus(instance)
			return status.State == spec.InstanceActive
		},
		Changed: func(script string) {
			a.invalidateSnapshot()
			s.LineageChanged(script)
		},
	})
}
