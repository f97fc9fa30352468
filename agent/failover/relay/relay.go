// Package relay makes the partners' APIs a second channel for VRRP. While adverts are in doubt, it reads what they would
// report, checks that an active partner responds on the VIPs' network, and passes the result to the state machines.
//
// If the API or the check fails, it passes nothing on, and plain VRRP decides. Only a backup that is unfit then still waits.
package relay

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/neighbor"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Engine runs this director's VRRP instances. *vrrp.Engine implements it.
type Engine interface {
	Election(ctx context.Context) (spec.Election, error)
	Relay(requested time.Time, partner map[string]spec.ElectionState)
	StayOut(names []string, within time.Duration)
}

// Partners reads the other directors. *peers.Directory implements it.
type Partners interface {
	Known() spec.Partners
	Election(ctx context.Context, name string, prompt bool) (spec.Election, error)
}

// Config is what a Relay needs.
type Config struct {
	Engine   Engine
	Partners Partners
	// Neighbors and Budget are nil on a host without a network. The Relay then does nothing.
	Neighbors neighbor.Network
	// Budget never delays a probe of the Relay, because a late one causes a split brain.
	Budget     *neighbor.Budget
	Handshakes Handshakes
}

// Relay has one poller for each partner, so that a dead partner delays no other. It sends no request while adverts arrive
// and no role changes.
type Relay struct {
	config Config
	signals
	// lacksEndpoint is set if a partner could not be probed, because an instance had no port.
	lacksEndpoint atomic.Bool
}

// signals are the two reasons to read a partner. Each channel has a capacity of one.
type signals struct{ doubts, prompts chan struct{} }

func newSignals() signals { return signals{make(chan struct{}, 1), make(chan struct{}, 1)} }

// New returns a Relay that does nothing before Run.
func New(c Config) *Relay { return &Relay{config: c, signals: newSignals()} }

// Doubt reads the partners, and prompts them to read this director. It does not block.
func (r *Relay) Doubt() { goroutine.Wake(r.doubts) }

// Prompt reads the partners, but does not prompt them in turn, which would never end. It does not block.
func (r *Relay) Prompt() { goroutine.Wake(r.prompts) }

// Reconfigured signals a change that may have given an instance a port. It does not block.
func (r *Relay) Reconfigured() {
	if r.lacksEndpoint.Swap(false) {
		r.Prompt()
	}
}

// Run works until the context is done.
func (r *Relay) Run(ctx context.Context) error {
	if r.config.Neighbors == nil {
		return nil
	}

	var running sync.WaitGroup
	defer running.Wait()

	pollers := map[string]*poller{}
	for {
		prompted := false
		select {
		case <-ctx.Done():
			return nil
		case <-r.doubts:
		case <-r.prompts:
			prompted = true
		}

		for name := range r.config.Partners.Known() {
			p := pollers[name]
			if p == nil {
				p = &poller{Config: r.config, partner: name, signals: newSignals(), lacksEndpoint: &r.lacksEndpoint}
				p.paths.all = map[ipPath]baseline{}
				pollers[name] = p
				running.Go(func() { p.run(ctx) })
			}

			if prompted {
				goroutine.Wake(p.prompts)
			} else {
				goroutine.Wake(p.doubts)
			}
		}
	}
}
