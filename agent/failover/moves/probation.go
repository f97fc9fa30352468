// Package moves puts a director on probation after it has taken VIPs by a failover or a preemption. If it does not serve, it
// returns them. docs/decisions/confirmed-moves.md has the design.
package moves

import (
	"context"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Config is what a Probation needs.
type Config struct {
	// Name is this director's name.
	Name    string
	Running func() spec.Desired
	State   func(instance string) spec.InstanceState
	// LocalService returns the verdict of an instance's trackers, hooks and firewall.
	LocalService func(instance string) spec.Answer
	// HooksBusy is the method Busy of system.TakeoverHooks.
	HooksBusy func(spec.Subject) bool

	// Working and Probe are the methods Working and ProbeMove of witness.Witness.
	Working func(instance string) []netip.AddrPort
	Probe   func(context.Context, []netip.AddrPort) map[netip.AddrPort]spec.Answer
	// Clients is sockdiag.Clients.
	Clients func([]netip.AddrPort) (map[netip.AddrPort][]netip.AddrPort, error)

	Partners func() spec.Partners
	Election func(ctx context.Context, partner string) (spec.Election, error)

	// ReturnObstacles is the method of readiness.Gate, and Yield that of vrrp.Engine.
	ReturnObstacles func(ctx context.Context, instances []string) map[string]string
	Yield           func(ctx context.Context, instance, reason string) error

	Ledger  Ledger
	Publish func(...spec.Event)
	// Changed reports a new result of Move or FailedTakeover. It must not block.
	Changed func()
	Log     *slog.Logger
}

// Probation has both sides of a move. The former holder publishes a baseline, and waits. The successor reads that baseline,
// decides, and publishes the result. Neither does any work between moves.
//
// The members of a sync group share one departure or arrival, which has one goroutine.
type Probation struct {
	config    Config
	wake      chan struct{}
	elections elections
	probes    batcher[netip.AddrPort, spec.Answer]
	obstacles batcher[string, string]
	clients   batcher[netip.AddrPort, []netip.AddrPort]
	workers   sync.WaitGroup

	// mu guards the remaining fields. It is never held during a call to another component.
	mu sync.Mutex
	// tasks wait for Run, which does them in order.
	tasks []func(context.Context)
	// The keys of these maps are instances.
	departures map[string]*Departure
	arrivals   map[string]*arrival
	results    map[string]spec.Move
	demotions  map[string]string
}

// New returns a Probation with the demotions that the previous agent has stored.
func New(config Config) *Probation {
	p := &Probation{
		config:     config,
		wake:       make(chan struct{}, 1),
		departures: map[string]*Departure{},
		arrivals:   map[string]*arrival{},
		results:    map[string]spec.Move{},
		demotions:  map[string]string{},
	}
	p.elections = elections{partners: config.Partners, read: config.Election, workers: &p.workers, latest: map[string]reading{}}
	p.probes.lookUp = p.probeAll
	p.clients.lookUp = p.listClients
	p.obstacles.lookUp = config.ReturnObstacles

	p.loadDemotions()
	return p
}

// Run works until the context is done.
func (p *Probation) Run(ctx context.Context) error {
	defer p.workers.Wait()

	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-p.wake:
		}

		p.mu.Lock()
		tasks := p.tasks
		p.tasks = nil
		p.mu.Unlock()

		for _, task := range tasks {
			task(ctx)
		}
	}
	return nil
}

func (p *Probation) post(task func(context.Context)) {
	p.mu.Lock()
	defer p.mu.Unlock()

	p.tasks = append(p.tasks, task)
	goroutine.Wake(p.wake)
}

// Observe takes each event of this director. It does not block.
func (p *Probation) Observe(e spec.Event) {
	if e.Kind != spec.KindVRRPInstance || e.Type != spec.EventStateChanged {
		return
	}

	switch from, to := spec.InstanceState(e.State.From), spec.InstanceState(e.State.To); {
	case from == spec.InstanceBackup && to == spec.InstanceActive:
		p.post(func(ctx context.Context) { p.arrive(ctx, e.Name) })
	case from == spec.InstanceActive && to != spec.InstanceActive:
		p.post(func(context.Context) {
			p.endArrival(e.Name)

			// An instance that resigns goes to initialize or fault instead.
			if preempted := to == spec.InstanceBackup; preempted {
				p.depart(e.Name, "")
			}
		})
	}
}

// Move returns the result of an instance's latest failover or preemption.
func (p *Probation) Move(instance string) spec.Move {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.results[instance]
}

// report publishes the phase of a move. A final phase never replaces a later move.
func (p *Probation) report(group []string, m spec.Move) {
	p.mu.Lock()
	for _, name := range group {
		if m.Phase == spec.MoveConfirming || p.results[name].Began.Equal(m.Began) {
			p.results[name] = m
		}
	}
	p.mu.Unlock()

	p.config.Changed()
}

// The limits of a pause.
const minPoll, maxPoll = 50 * time.Millisecond, 250 * time.Millisecond

// pause sleeps between two polls, and longer the longer a wait has lasted. It returns false if the context is done.
func pause(ctx context.Context, waitingSince time.Time) bool {
	return goroutine.Sleep(ctx, min(max(time.Since(waitingSince)/4, minPoll), maxPoll))
}
