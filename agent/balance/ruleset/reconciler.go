// Package ruleset keeps the agent's nftables tables for virtual servers: firewall marks for additional ports, source NAT,
// allowed clients, and the rules that get direct-routed connections through a stateful firewall. It touches no other table, and knows
// nothing of health or roles. docs/decisions/ipvs.md and docs/decisions/allowed-clients.md have the design.
package ruleset

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/kmod"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// repairPause limits how often the tables are compared while another program keeps changing them.
const repairPause = 100 * time.Millisecond

// Config is what a Reconciler needs. All dependencies are required, except SimulateFilters.
type Config struct {
	// Simulated keeps the Reconciler away from the kernel.
	Simulated bool
	// SimulateFilters receives the restricted services, and the witnesses whose probes are exempt, in place of a kernel. It is
	// nil outside a simulation.
	SimulateFilters func(restricted []spec.VirtualServer, witnesses []netip.Addr)
	// Balanced reports whether the kernel's IPVS table may have a service.
	Balanced func(spec.VirtualServer) bool
	// UnfilteredChanged receives the services for which Unfiltered may have a new result. It must not block.
	UnfilteredChanged func(services ...string)
	// Namespace is a descriptor of the network namespace, or 0 for that of the process.
	Namespace int
	// Tracking reports whether the host may have a stateful firewall. Without one, direct services need no rules.
	Tracking func() bool
	// ImplicitConntrack reports whether conntrack is on for source NAT or a firewall. Direct services need their rules for that long.
	ImplicitConntrack func() bool
	// Publish gets the events of drift, and must not block.
	Publish        func(...spec.Event)
	DriftPolicy    drift.Policy
	ResyncInterval time.Duration
	Log            *slog.Logger
}

// Standalone returns a complete Config for a Reconciler without the rest of a director, such as one that only releases the
// tables of a stopped agent.
func Standalone(log *slog.Logger) Config {
	return Config{
		Balanced:          func(spec.VirtualServer) bool { return false },
		UnfilteredChanged: func(...string) {},
		Tracking:          func() bool { return false },
		ImplicitConntrack: func() bool { return false },
		Publish:           func(...spec.Event) {},
		Log:               log,
	}
}

// Reconciler keeps the tables as the virtual servers need them. It is safe for concurrent use.
//
// It writes nothing before the first Set, while it is suspended, or after Close. mu guards the fields below it and is held
// during all kernel access. Each pass publishes its result in the atomic fields.
type Reconciler struct {
	Config
	counters drift.Counters
	wake     chan struct{}
	// translates, ownsConntrack and report let readers return without waiting for the kernel.
	translates    atomic.Bool
	ownsConntrack atomic.Bool
	report        atomic.Pointer[report]
	unfiltered    atomic.Pointer[map[string]string]
	// revisiting means that a pass is scheduled to remove the filters of former endpoints.
	revisiting atomic.Bool

	mu           sync.Mutex
	desired      *desired
	tables       []*table
	filters      *filters
	clientTables []*clientTable
	kernel       kernel
	monitor      *monitor
	watch        drift.Watch
	// known is set by the first Set. Until then, the tables of the previous process stay.
	known, suspended, tracking bool
}

// report has the services whose rules are not in the kernel.
type report struct {
	problems map[string]string
	drift    []spec.Drift
	// unsupported has the families whose optional rules are missing.
	unsupported map[spec.Family]bool
}

// New returns a Reconciler that does nothing before Set.
func New(c Config) *Reconciler {
	r := &Reconciler{
		Config:  c,
		wake:    make(chan struct{}, 1),
		desired: newDesired(),
		filters: newFilters(),
		kernel:  kernel{nft.Conn{Namespace: c.Namespace}},
	}
	r.watch = drift.Watch{
		Counters: &r.counters,
		Log:      c.Log,
		Publish:  c.Publish,
		Message:  "another program changed the nftables rules of a virtual server",
		Repair:   spec.RepairRestored,
	}

	for _, f := range families {
		r.tables = append(r.tables, &table{
			family:   f,
			contents: r.desired.tables[f.name],
			kernel:   &r.kernel,
			counters: &r.counters,
			failure: drift.Failure{
				Log:    c.Log,
				Begins: "cannot write the nftables rules of virtual servers; retrying",
				Ends:   "the nftables rules of virtual servers are in place",
			},
		})
		if !c.Simulated {
			r.clientTables = append(r.clientTables, &clientTable{
				family:   f,
				kernel:   &r.kernel,
				counters: &r.counters,
				failure: drift.Failure{
					Log:    c.Log,
					Begins: "cannot write the nftables rules for allowed clients; retrying",
					Ends:   "the nftables rules for allowed clients are in place",
				},
			})
		}
	}

	r.report.Store(&report{})
	r.unfiltered.Store(&map[string]string{})
	return r
}

// Set writes the rules of a state. If changed names virtual servers, no others have changed. The error has a
// *spec.ObjectError for each service that cannot work.
func (r *Reconciler) Set(d spec.Desired, changed ...string) error {
	r.mu.Lock()
	defer r.mu.Unlock()

	if !r.known {
		r.known = true
		r.tracking = r.Tracking()
		changed = nil
	}

	// Filters are written before the marks that lead packets to a service.
	r.filters.update(d, changed...)
	filtersFailed := r.writeFilters()
	if filtersFailed {
		r.trigger()
	}

	r.desired.update(d, changed...)
	r.translates.Store(r.desired.translates())
	drifted := func(name string) bool { return r.report.Load().problems[name] != "" }
	tablesFailed := r.pass(func(t *table, l layout) {
		repair := len(changed) == 0 || slices.ContainsFunc(changed, drifted)
		t.update(l, repair)
	})
	if tablesFailed {
		r.trigger()
	}

	var errs []error
	for _, problems := range []map[string]string{*r.unfiltered.Load(), r.report.Load().problems} {
		for name, problem := range problems {
			errs = append(errs, &spec.ObjectError{Kind: spec.KindVirtualServer, Name: name, Err: errors.New(problem)})
		}
	}
	return errors.Join(errs...)
}

// Run repairs what others change, and repeats failed writes, until the context is done.
func (r *Reconciler) Run(ctx context.Context) error {
	return drift.Loop{
		Interval: cmp.Or(r.ResyncInterval, drift.DefaultResyncInterval),
		Wake:     r.wake,
		Pass: func(context.Context, drift.Cause) drift.Outcome {
			return drift.Outcome{Passed: true, Failed: r.resync(), Pause: repairPause}
		},
	}.Run(ctx)
}

func (r *Reconciler) resync() (failed bool) {
	r.mu.Lock()
	defer r.mu.Unlock()

	r.tracking = r.Tracking()
	filtersFailed := r.repairFilters()
	tablesFailed := r.pass(func(t *table, l layout) {
		t.resync(l, func() (repair bool) {
			changes := r.driftOf(t)
			r.watch.Notice(changes, changes, cmp.Or(r.DriftPolicy, drift.Repair))
			return r.DriftPolicy != drift.Report || len(changes) == 0
		})
	})
	return filtersFailed || tablesFailed
}

// pass runs a step on each table, and publishes the result. The caller holds mu.
func (r *Reconciler) pass(step func(*table, layout)) (failed bool) {
	r.ownsConntrack.Store(r.Translates() || r.ImplicitConntrack())
	if !r.known || r.suspended || r.Simulated {
		return false
	}

	layouts := make([]layout, len(r.tables))
	for i, t := range r.tables {
		layouts[i] = t.layoutFor(r.OwnsConntrack(), r.tracking)
	}
	r.setMonitor(len(r.filters.byID) > 0 || slices.ContainsFunc(layouts, func(l layout) bool { return len(l.lists) > 0 }))

	now := &report{problems: map[string]string{}, unsupported: map[spec.Family]bool{}}
	for i, t := range r.tables {
		step(t, layouts[i])
		now.unsupported[t.family.name] = t.unsupported

		problem := "another program has changed the nftables rules for "
		cause := ""
		if err := t.failure.Err(); err != nil {
			failed = true
			problem = "cannot write the nftables rules for "
			cause = ": " + err.Error()
		} else {
			now.drift = append(now.drift, r.driftOf(t)...)
		}
		for _, name := range r.affected(t) {
			now.problems[name] = problem + r.desired.services[name].feature + cause
		}
	}

	r.report.Store(now)
	everything := func(spec.Drift) bool { return true }
	repaired := func(d spec.Drift) bool { return !failed && r.Unfiltered(d.Name) == "" }
	r.watch.Passed(everything, now.drift, repaired)
	return failed
}

// affected returns the sorted services that cannot work because a table lacks their elements.
func (r *Reconciler) affected(t *table) []string {
	if len(t.missing) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(r.desired.services)), func(name string) bool {
		s := r.desired.services[name]
		return s.family != t.family.name || !slices.ContainsFunc(s.elements, func(e element) bool { return t.missing[e] })
	})
}

func (r *Reconciler) driftOf(t *table) (all []spec.Drift) {
	for _, name := range r.affected(t) {
		all = append(all, spec.Drift{
			Kind:   spec.KindVirtualServer,
			Name:   name,
			Field:  r.desired.services[name].feature,
			Actual: "missing",
			Want:   "nftables rules",
		})
	}
	return all
}

func (r *Reconciler) setMonitor(needed bool) {
	switch {
	case needed && r.monitor == nil:
		r.monitor, _ = startMonitor(&r.kernel, r.trigger) // the resync still repairs, and the next pass tries again
	case !needed && r.monitor != nil:
		r.monitor.stop()
		r.monitor = nil
	}
}

// Trigger has the tables compared. It does not block.
func (r *Reconciler) Trigger() { r.trigger() }

func (r *Reconciler) trigger() {
	goroutine.Wake(r.wake)
}

// Check reports the attributes of a virtual server that this kernel cannot support.
func (r *Reconciler) Check(v spec.VirtualServer) spec.FieldErrors {
	if errs := r.checkMarks(v); errs != nil || v.Clients == nil {
		return errs
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	return r.checkFilter(v)
}

func (r *Reconciler) checkMarks(v spec.VirtualServer) spec.FieldErrors {
	needsMark := v.SourceNAT != nil || v.HasAdditionalPorts()
	if r.Simulated || !needsMark {
		return nil
	}

	at := "/source_nat"
	needs := "nftables for " + string(v.AddressFamily())
	kind := list{role: marks}
	if v.HasAdditionalPorts() {
		at = "/additional_ports"
	}
	if slices.ContainsFunc(v.Ports(), func(p spec.PortRange) bool { return p.First != p.Last }) {
		needs, kind.ranges = needs+" and, for ranges, Linux 5.6", v.Protocol
	}

	r.mu.Lock()
	defer r.mu.Unlock()
	for _, t := range r.tables {
		if t.family.name != v.AddressFamily() || slices.Contains(t.written.lists, kind) {
			continue
		}
		if err := r.kernel.probe(t.family, kind); err != nil {
			if missing := kmod.Check("nf_tables"); missing != nil {
				return spec.FieldErrors{{Pointer: at, Detail: missing.Error()}}
			}
			return spec.FieldErrors{{Pointer: at, Detail: fmt.Sprintf("it needs %s, which this kernel lacks (%v): remove it, or use a distribution's kernel", needs, err)}}
		}
	}
	return nil
}

// Translates reports whether a service has source NAT.
func (r *Reconciler) Translates() bool { return r.translates.Load() }

// OwnsConntrack reports whether the agent has made IPVS keep conntrack entries without being asked. The tables then protect direct
// services from that.
func (r *Reconciler) OwnsConntrack() bool { return r.ownsConntrack.Load() }

// Unsupported reports whether the kernel has rejected the rules for the direct services of an address family.
func (r *Reconciler) Unsupported(family spec.Family) bool { return r.report.Load().unsupported[family] }

// Problem explains why a service lacks rules that it cannot work without, or returns "".
func (r *Reconciler) Problem(service string) string {
	return cmp.Or(r.Unfiltered(service), r.report.Load().problems[service])
}

// Drift returns the changes by others that the drift policy has left in place.
func (r *Reconciler) Drift() []spec.Drift { return r.report.Load().drift }

// Metrics returns what was counted so far.
func (r *Reconciler) Metrics() drift.Metrics { return r.counters.Metrics() }

// SetDriftPolicy changes the policy.
func (r *Reconciler) SetDriftPolicy(p drift.Policy) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.DriftPolicy = p
	r.trigger()
}

// Suspend stops all writes until the call of resume.
func (r *Reconciler) Suspend() (resume func()) {
	set := func(suspended bool) {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.suspended = suspended
		r.trigger()
	}
	set(true)
	return func() { set(false) }
}

// Release deletes the tables.
func (r *Reconciler) Release() (err error) {
	_ = r.Set(spec.Desired{}) // it has no service that could fail

	r.mu.Lock()
	defer r.mu.Unlock()
	r.releaseFilters()
	for _, t := range r.clientTables {
		err = errors.Join(err, t.failure.Err())
	}
	for _, t := range r.tables {
		err = errors.Join(err, t.failure.Err())
	}
	return err
}

// Close closes the sockets, and leaves the tables in the kernel.
func (r *Reconciler) Close() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.suspended = true
	r.setMonitor(false)
	r.kernel.Close()
}
