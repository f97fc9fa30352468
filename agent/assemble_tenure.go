package agent

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/failover/tenure"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
)

// assembleTenure constructs the record of when this director held and served its VIPs.
func (a *Agent) assembleTenure() {
	a.sys.Tenure = tenure.New(tenure.Config{
		Observe: a.reporter.ObserveInstances,
		Ledger:  store.LedgerOf[tenure.Record](a.sys.Store, ledgerTerms),
		Log:     a.sys.Log,
	})
}
