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
func NewInstrumented(c config.Config, log *slog.Logger, table balance.Kernel, intercept func(*httpapi.Config)) (*Agent, error) {
	c.Dataplane = config.DataplaneMemory
	a := &Agent{config: c, version: "test", log: log}
	if err := a.open(func() error {
		err := a.openHostPlane()
		a.plane.table = table
		return err
	}, intercept); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	return a, nil
}
