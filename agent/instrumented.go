package agent

import (
	"errors"
	"log/slog"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/httpapi"
)

// NewInstrumented is New for this module's tests of API clients. The agent uses the memory dataplane with the given IPVS
// table. intercept may wrap the components behind the API to inject faults.
func NewInstrumented(c config.Config, log *slog.Logger, table balance.Kernel, intercept func(*httpapi.Config)) (_ *Agent, err error) {
	c.Dataplane = config.DataplaneMemory
	a := &Agent{config: c, version: "test", log: log}
	defer func() {
		if err != nil {
			err = errors.Join(err, a.Close())
		}
	}()
	if err := a.openState(); err != nil {
		return nil, err
	}
	if a.plane, err = openDataplane(c, a.store, log); err != nil {
		return nil, err
	}
	a.plane.table = table
	a.openEvents()
	a.assemble()
	if err := a.listen(intercept); err != nil {
		return nil, err
	}
	return a, nil
}
