// Package daemon constructs, runs, upgrades and stops a director. Three files give the overview:
//
//	assemble.go        constructs the components, and connects them
//	tasks.go           lists what runs, and when
//	system/wakeups.go  lists what wakes what
//
// The four main Terraform resources are types in internal/spec, and these packages put them into effect:
//
//	lvs_vrrp_instance   spec.VRRPInstance   agent/vrrp
//	lvs_check_script    spec.CheckScript    agent/check
//	lvs_virtual_server  spec.VirtualServer  agent/balance
//	lvs_real_server     spec.RealServer     agent/balance
//
// The VRRP election is the state machine in agent/vrrp/internal/election, starting at machine.go. Whether a VIP may leave a
// director that is still alive is a separate decision, in internal/serving/rules/table.go.
//
// The IPVS reconciler is agent/balance, starting at pass.go. It derives the desired table from the objects and the servers'
// health, and writes the difference to the kernel through agent/kernel/ipvs.
package daemon

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/listener"
	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/admit"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/apply"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/report"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntrack"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
)

// stateFile is the store's file in the state directory.
const stateFile = "state.db"

// Agent is a director's daemon. New opens its resources, and Run runs it.
type Agent struct {
	parts
	upgrader *upgrader
	// from is the running agent that this one takes over from, or nil. awaiting is closed when the engine is ready for
	// that agent's instances.
	from     *handover.Predecessor
	awaiting <-chan struct{}

	supervisor Supervisor
	started    chan struct{} // closed once the agent is serving
}

// parts is the result of assemble. Until then, only sys is set.
type parts struct {
	sys      *system.System
	admitter *admit.Admitter
	applier  *apply.Applier
	reporter *report.Reporter
	// translations are the conntrack entries that the learner copies.
	translations *conntrack.Table

	// routes builds the API's handler on first use, so that VRRP and the IPVS table do not wait for its schemas.
	routes  func() http.Handler
	metrics http.Handler
}

// New opens the state and any listeners that are already available, so that errors surface before anything starts. An Agent
// that is not run must be closed.
func New(c config.Config, version string, log *slog.Logger) (*Agent, error) {
	a := newAgent(c, version, log, nil)
	if err := a.open(a.openHost); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	a.upgrader.openControl()
	return a, nil
}

// NewInstrumented is New for this module's tests of API clients. The agent uses the memory dataplane with the given IPVS
// table. intercept may wrap the components behind the API to inject faults.
func NewInstrumented(c config.Config, log *slog.Logger, table balance.Kernel, intercept func(*httpapi.Config)) (*Agent, error) {
	c.Dataplane = config.DataplaneMemory
	a := newAgent(c, "test", log, nil)

	openHost := func() (*host.Host, error) {
		h, err := host.Memory(c, a.sys.Store)
		h.Table = table
		return h, err
	}
	if err := a.open(openHost, intercept); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	return a, nil
}

// NewSimulated is New on a simulated host, for this module's tests. The agent has its real state file and API.
func NewSimulated(c config.Config, log *slog.Logger, sim host.Simulation) (*Agent, error) {
	a := newAgent(c, "simulated", log, nil)
	if err := a.open(func() (*host.Host, error) { return host.Simulated(c, a.sys.Store, sim) }); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	return a, nil
}

func newAgent(c config.Config, version string, log *slog.Logger, from *handover.Predecessor) *Agent {
	s := &system.System{Process: system.Process{Config: c, Version: version, Log: log}}
	s.Reloaded.Store(&c)

	a := &Agent{
		parts:    parts{sys: s},
		from:     from,
		started:  make(chan struct{}),
		upgrader: &upgrader{sys: s, requests: make(chan upgradeRequest)},
	}

	// The handlers do not exist yet, so the listeners get functions that return them.
	s.Listeners = listener.New(c, from, func() http.Handler { return a.routes() }, func() http.Handler { return a.metrics }, log)
	return a
}

// open opens the state, the host and the listeners, and constructs the components.
func (a *Agent) open(openHost func() (*host.Host, error), intercept ...func(*httpapi.Config)) (err error) {
	if a.sys.Store == nil {
		a.sys.Store, err = openState(a.sys.Config, a.sys.Log)
		if err != nil {
			return err
		}
	}

	a.sys.Host, err = openHost()
	if err != nil {
		return err
	}

	a.parts = assemble(a.sys, intercept...)
	return a.sys.Listeners.Open(a.sys.Host.Listen)
}

func (a *Agent) openHost() (*host.Host, error) {
	return host.Open(a.sys.Config, a.sys.Store, a.sys.Log)
}

// Started is closed when Run has applied the state and serves, or is degraded and serves.
func (a *Agent) Started() <-chan struct{} { return a.started }

// Address returns the API's listen address, or nil while it is not listening.
func (a *Agent) Address() net.Addr { return a.sys.Listeners.Address() }

// Close closes what New opened, even if New failed partway. Run calls it before it returns.
func (a *Agent) Close() error {
	s := a.sys
	if isAssembled := a.applier != nil; isAssembled {
		s.Directors.Close()
		s.Partners.Close()
		s.Rules.Close()
		a.translations.Close()
	}

	errs := []error{s.Listeners.Close()}
	if s.Host != nil {
		errs = append(errs, s.Host.Close())
	}
	if s.Events != nil && !a.upgrader.handedOver.Load() {
		errs = append(errs, s.Store.SaveEventRevision(s.Events.Status().Revision))
	}
	if s.Store != nil {
		errs = append(errs, s.Store.Close())
	}

	return errors.Join(errs...)
}

// String names the agent in logs.
func (a *Agent) String() string { return fmt.Sprintf("lvs-agent %s", a.sys.Config.Name) }
