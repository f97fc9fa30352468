// Package agent is the daemon on a director. It wires up and runs the components, which do not import each other.
//
//	API -> store -> Apply -> vrrp -> link -> kernel
//	                    \--> check --health--> vrrp, balance
//	                    |\-> balance -> ipvs -> kernel
//	                    |\-> ruleset -> nftables
//	                    |\-> bgp -> routers
//	                     \-> ipvssettings -> ipvs, sysctl
package agent

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/bgp"
	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/drift"
	"github.com/lvs-director/terraform-provider-lvs/agent/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/hook"
	"github.com/lvs-director/terraform-provider-lvs/agent/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/conntrack"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/firewall/flows"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/readiness"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/ruleset"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/trial"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/agent/web"
	"github.com/lvs-director/terraform-provider-lvs/internal/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// stateFile is the store's file in the state folder.
const stateFile = "state.db"

// releaseTimeout bounds the last writes to the kernel of an agent that stops.
const releaseTimeout = 5 * time.Second

// Agent is a director's daemon. New opens what it needs, Run does the work.
type Agent struct {
	config config.Config
	// reloaded is the configuration as it was read last. Only its settings that config.Reloadable names take effect.
	reloaded atomic.Pointer[config.Config]
	// loadFailure is why the last reload could not use the configuration file, or nil.
	loadFailure atomic.Pointer[error]
	// clientsListed is set once a reload has seen auth.clients.
	clientsListed atomic.Bool

	version string
	log     *slog.Logger

	store    *store.Store
	events   *event.Log
	plane    dataplane
	engine   *vrrp.Engine
	checker  *check.Checker
	balancer *balance.Balancer
	settings *ipvssettings.Reconciler
	rules    *ruleset.Reconciler
	firewall *flows.Watch
	hooks    *hook.Hooks
	verifier *trial.Verifier
	partners *partners
	learner  *connsync.Learner
	gate     *readiness.Gate
	monitor  *readiness.Monitor
	// translations are the conntrack entries that the learner copies.
	translations conntrack.Table
	// sources is nil while no service has source NAT.
	sources atomic.Pointer[natSources]
	// announcer serves anycast addresses.
	announcer *bgp.Announcer

	// listeners are all of them, api among them. They serve routes and metrics.
	listeners []*listener
	api       *listener
	// routes builds the API's handler on first use, so that VRRP and the IPVS table do not wait for its schemas.
	routes  func() http.Handler
	metrics http.Handler

	sockets sockets
	control *net.UnixListener // may be nil
	// from is the running agent that this one takes over from, or nil. awaiting is closed when the engine is ready for
	// that agent's instances.
	from     *handover.Predecessor
	awaiting <-chan struct{}
	// program takes this process's place when an upgrade is asked for.
	program    *handover.Program
	tellOfNext func(pid int)
	upgrades   chan upgrade
	handedOver atomic.Bool

	started  chan struct{} // closed when it is at work
	applying longlock.Mutex
	// following is what followers was when the desired state was last applied. applying guards it.
	following ipvssettings.Followers
	applied   atomic.Bool
	// unapplied wakes applyUnrequested.
	unapplied chan struct{}
}

// New opens the state, so that it fails before anything starts, and the listeners that can be opened already. An Agent
// that is not run must be closed.
func New(c config.Config, version string, log *slog.Logger) (*Agent, error) {
	a := &Agent{config: c, version: version, log: log}
	if err := a.open(a.openHostPlane); err != nil {
		return nil, errors.Join(err, a.Close())
	}
	a.openControl()
	return a, nil
}

// open opens the state, the data plane and the listeners, and makes the parts.
func (a *Agent) open(openPlane func() error, intercept ...func(*httpapi.Config)) error {
	if err := a.openState(); err != nil {
		return err
	}
	if err := openPlane(); err != nil {
		return err
	}
	a.openEvents()
	a.assemble()
	return a.listen(intercept...)
}

func (a *Agent) openHostPlane() (err error) {
	a.plane, err = openDataplane(a.config, a.store, a.log)
	return err
}

// assemble makes the parts. Nothing runs yet.
func (a *Agent) assemble() {
	a.started = make(chan struct{})
	a.unapplied = make(chan struct{}, 1)
	a.upgrades = make(chan upgrade)
	a.reloaded.Store(&a.config)
	a.checker = check.New(check.Config{
		Prober: a.plane.prober, Starter: a.plane.starter, Files: a.plane.files, Units: a.plane.units,
		Changed: a.healthChanged, Publish: a.publish, Log: a.log,
		Presence: presence{a.store, func() *vrrp.Engine { return a.engine }},
	})
	a.balancer = balance.New(balance.Config{
		Kernel: a.plane.table, Modules: a.plane.modules, Checks: a.checker, Weights: a.checker.Weight,
		Ledger: store.LedgerOf[ipvs.ServiceKey](a.store, ledgerServices), Drains: drains{a.store, a.unapplied},
		Places:      store.LedgerOf[balance.Place](a.store, ledgerPlaces),
		DriftPolicy: drift.Policy(a.config.DriftPolicy), ResyncInterval: a.config.ResyncInterval,
		EndsConnections: a.plane.settings.endsConnections,
		PrepareReset:    a.plane.prepareReset,
		Publish:         a.tableChanged, Log: a.log,
	})
	a.engine = vrrp.NewEngine(vrrp.Config{
		Interfaces: a.plane.links, Addresses: a.plane.links, VirtualLinks: a.plane.links,
		PacketFilter: a.plane.links, Routes: a.plane.links, Network: a.plane.network,
		Rules: a.plane.links, SourceWhileDown: a.plane.links.SourceWhileDown,
		Scripts: a.checker, Services: a.balancer, LastResort: a.balancer.LastResort, Log: a.log,
		StartupHold: a.config.StartupHold, LinkUpHold: a.config.LinkUpHold,
		Timestamps: a.plane.timestamps, WakeupLatency: a.plane.wakeupLatency,
		Changed: func() {
			a.settings.Trigger()
			a.checker.Trigger()
		},
		OnPreempting: func() { a.gate.Trigger() },
		Roles:        a.setRoles,
		Publish:      a.publish,
	})
	a.settings = newIPVSSettings(a.config, a.plane.settings, a.store, roles{a.store, a.engine, a.balancer}, a.followers, a.publish, a.log)
	a.rules, a.firewall = a.newRules(), a.newFirewallWatch()
	a.settings.SourceNAT = a.rules.Translates
	a.announcer = a.newAnnouncer()
	a.hooks = hook.New(hook.Config{
		Director: a.config.Name, Events: a.events, Desired: a.store.Desired, Store: store.NotificationsOf(a.store),
		Notifier: a.plane.notifier, State: a.objectState, Log: a.log,
	})
	a.verifier = a.newVerifier()
	a.partners = newPartners(a)
	a.learner = a.newLearner()
	a.gate = a.newGate()
	a.monitor = a.newMonitor()
}

// listen makes the routes, and opens the listeners unless NewSuccessor has done so.
func (a *Agent) listen(interceptors ...func(*httpapi.Config)) error {
	counters := newCounters(a.checker, a.engine, a.store.Desired, a.balancer.Metrics, a.settings.Metrics, a.rules.Metrics)
	verdicts := servingMetrics{a.partners.cluster.Probe}
	live := web.NewLive(a.partners.cluster, httpapi.UntilShutdown)
	api := httpapi.Config{
		Store: a.store, Degraded: a.store.Degraded(), Director: a, Routers: routers{a}, Anycast: anycast{a},
		SpecWarnings: a.dryRunWarnings, Facts: a.plane.facts, Warnings: a.publicWarnings, Table: a.balancer.Table, Events: a.events,
		Admit: a.admit, Partners: a.partners, MaxObjects: func() int { return a.reloaded.Load().Limits.Objects },
		Collectors: []prometheus.Collector{counters, verdicts}, Serving: a.partners.cluster, Connections: a.plane.connections,
		History: a.store, Version: a.version, Log: a.log,
	}
	for _, intercept := range interceptors {
		intercept(&api)
	}
	a.routes = sync.OnceValue(func() http.Handler { return live.Handler(httpapi.Routes(api)) })
	a.metrics = httpapi.MetricsHandler(a, counters, verdicts)
	if a.listeners == nil {
		return a.openListeners()
	}
	return nil
}

// Started is closed when Run has applied the state and serves, or is degraded and serves.
func (a *Agent) Started() <-chan struct{} { return a.started }

// Address returns where the API listens, nil while it cannot.
func (a *Agent) Address() net.Addr { return a.api.addr() }

// Run does a director's work until the context ends or another process has taken over. A degraded agent also ends when
// its state is restored. When the context ends, the API stops first, active instances hand over, and the kernel's table
// stays or is released as on_stop says. When another process has taken over, Run leaves everything as it is.
func (a *Agent) Run(ctx context.Context) (err error) {
	defer func() { err = errors.Join(err, a.Close()) }()
	if a.store.Degraded() != nil {
		return a.runDegraded(ctx)
	}
	working, stop := context.WithCancel(context.WithoutCancel(ctx))
	defer stop()
	a.events.Publish(a.startedEvent())

	// Start the parts, and give them the stored state or that of the agent before this one.
	parts, working := errgroup.WithContext(working)
	for _, run := range []func(context.Context) error{a.checker.Run, a.balancer.Run, a.settings.Run, a.rules.Run, a.announcer.Run, a.gate.Run} {
		parts.Go(func() error { return run(working) })
	}
	// The learner reports new connections until the engine has handed its VIPs over.
	learning, stopLearning := context.WithCancel(context.WithoutCancel(working))
	parts.Go(func() error { return a.learner.Run(learning) })
	parts.Go(func() error {
		defer stopLearning()
		return a.engine.Run(working)
	})
	if err := a.start(ctx, working); err != nil {
		stop()
		return errors.Join(err, parts.Wait())
	}
	parts.Go(func() error { a.listenForCommands(working); return nil })
	parts.Go(func() error { a.handOverAgain(working); return nil })
	parts.Go(func() error { return a.applyUnrequested(working) })
	parts.Go(func() error { return a.verifier.Run(working) })
	parts.Go(func() error { return a.monitor.Run(working) })
	parts.Go(func() error { a.logWarnings(working); return nil })

	// Serve requests until the agent stops or another process is ready to take over. If that fails, serve again.
	hooks := a.startHooks(ctx)
	var handedOver bool
	for {
		var next *upgrade
		if next, err = a.serve(ctx, working); next == nil {
			break
		}
		hooks.finish()
		if handedOver = a.handOver(ctx, *next); handedOver {
			break
		}
		hooks = a.startHooks(ctx)
	}

	// Stop the parts. Hooks come last, so that they are told of the end.
	if !handedOver {
		a.leaveAnycast(ctx)
		defer a.prepareHandover(working, func(string) bool { return true })()
	}
	stop()
	if handedOver {
		a.endParts(parts)
		return ErrHandedOver
	}
	err = errors.Join(err, parts.Wait(), a.releaseKernel(ctx))
	hooks.finish()
	a.log.Info("agent stopped", "name", a.config.Name)
	return err
}

// startedEvent returns the first event of a process.
func (a *Agent) startedEvent() spec.Event {
	started := spec.Event{Type: spec.EventAgentStarted, Name: a.config.Name}
	if a.from != nil {
		started.Reason = "took over from agent version " + a.from.Version()
	}
	return started
}

// start applies the stored state, or takes over from the agent before this one.
func (a *Agent) start(ctx, working context.Context) error {
	if a.from != nil {
		if err := a.takeOver(ctx, working); err != nil {
			return err
		}
	} else {
		err := a.applyAll(func() error { return a.balancer.Sync(working) })
		if err = errors.Join(err, a.settings.Sync(working)); err != nil {
			a.log.Error("the stored state could not be fully applied; retrying", "error", err)
		}
	}
	a.announcer.Begin()
	a.log.Info("agent started", "name", a.config.Name, "version", a.version, "dataplane", a.config.Dataplane,
		"revision", a.store.Desired().Revision)
	return nil
}

// serve answers requests until the context ends, a part fails, or another process is to take over.
func (a *Agent) serve(ctx, working context.Context) (next *upgrade, err error) {
	serving, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	stop := context.AfterFunc(working, func() { cancel(nil) }) // the API stops when a part has failed
	defer stop()
	a.routes() // before Started
	api, serving := errgroup.WithContext(serving)
	for _, l := range a.listeners {
		api.Go(func() error { l.run(serving); return nil })
	}
	api.Go(func() error {
		if next = a.awaitUpgrade(serving); next != nil {
			cancel(httpapi.ErrPaused)
		}
		return nil
	})
	select {
	case <-a.started:
	default:
		close(a.started)
	}
	err = api.Wait()
	if err != nil && next != nil {
		next.next.Kill()
		a.upgradeFailed(*next, err)
		next = nil
	}
	return next, err
}

// releaseKernel removes our services and settings from the kernel, or leaves them there, as on_stop says.
func (a *Agent) releaseKernel(ctx context.Context) error {
	last, end := context.WithTimeout(context.WithoutCancel(ctx), releaseTimeout)
	defer end()
	if a.reloaded.Load().OnStop == config.OnStopRelease {
		return errors.Join(a.plane.links.SetLocal(nil), a.balancer.Release(last), a.settings.Release(last), a.rules.Release())
	}
	if a.followers() != ipvssettings.NoFollowers {
		// The last role change may have exceeded followTimeout, and no later pass would remove its services.
		_ = a.balancer.SyncServices(last) // it has logged what failed
	}
	return a.settings.BecomeBackup(last)
}

// runningHooks are the hooks while they are told of events.
type runningHooks struct {
	// finish tells them of all events so far, as far as there is time, and returns.
	finish func()
}

// startHooks begins to tell hooks of events. They go on after the context has ended: there are events until the parts
// have stopped.
func (a *Agent) startHooks(ctx context.Context) runningHooks {
	ctx, allHappened := context.WithCancel(context.WithoutCancel(ctx))
	var hooks sync.WaitGroup
	hooks.Go(func() { _ = a.hooks.Run(ctx) }) // it never fails
	return runningHooks{finish: func() {
		allHappened()
		hooks.Wait()
	}}
}

// Close closes what New opened. Run calls it when it ends.
func (a *Agent) Close() error {
	var errs []error
	if a.partners != nil {
		a.partners.cluster.Close()
		a.rules.Close()
		a.translations.Close()
	}
	for _, s := range a.sockets.list() {
		if err := s.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
			errs = append(errs, err)
		}
	}
	if a.plane.close != nil {
		errs = append(errs, a.plane.close())
	}
	if a.store != nil {
		if !a.handedOver.Load() {
			errs = append(errs, a.closeEvents())
		}
		errs = append(errs, a.store.Close())
	}
	return errors.Join(errs...)
}

// String names the agent in logs.
func (a *Agent) String() string { return fmt.Sprintf("lvs-agent %s", a.config.Name) }
