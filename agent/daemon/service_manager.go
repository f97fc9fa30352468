package daemon

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/planned"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/report"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/process"
)

// This file has what the service manager asks of a running agent.

// Alive returns if the components still respond, and blocks otherwise.
func (a *Agent) Alive() {
	a.sys.Engine.Status()
	a.sys.Store.Desired()
}

// Warnings returns the warnings that any local user may see, as text. Status has all of them, with their codes.
func (a *Agent) Warnings() []string { return a.reporter.Warnings(report.Local).Strings() }

// WithdrawDelay returns the longest time for which a stop waits after it has withdrawn the anycast addresses.
func (a *Agent) WithdrawDelay() (longest time.Duration) {
	for _, v := range a.sys.Store.Desired().AnycastAddresses {
		longest = max(longest, v.WithdrawDelay.Std())
	}
	return longest
}

// Evacuate prepares for a shutdown of the host, as planned.Evacuator describes.
func (a *Agent) Evacuate(ctx context.Context, report func(line string)) error {
	if err := a.canEvacuate(); err != nil {
		return err
	}
	return planned.NewEvacuator(a.reporter).ForPoweroff(ctx, report)
}

// EvacuateForReboot is Evacuate for a host that will return.
func (a *Agent) EvacuateForReboot(ctx context.Context, report func(line string)) error {
	if err := a.canEvacuate(); err != nil {
		return err
	}
	return planned.NewEvacuator(a.reporter).ForReboot(ctx, report)
}

func (a *Agent) canEvacuate() error {
	if err := a.sys.Store.Degraded(); err != nil {
		return fmt.Errorf("the director is degraded: %w", err)
	}
	select {
	case <-a.started:
		return nil
	default:
		return errors.New("the agent is still starting")
	}
}

// watchShutdownUnit works until the context is done. The unit evacuates no agent outside lvs-agent.service.
func (a *Agent) watchShutdownUnit(ctx context.Context) {
	if a.sys.Host.Units == nil || !process.InAgentService() {
		return
	}

	a.sys.ShutdownUnit.Run(ctx, a.sys.Host.Units, func() bool {
		canDrain := len(a.sys.Partners.Known()) > 0 && planned.HasDrains(a.sys.Running())
		return canDrain && !a.sys.Shutdown.Begun.Load()
	})
}
