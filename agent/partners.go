package agent

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"slices"
	"sync"
	"sync/atomic"

	"github.com/lvs-director/terraform-provider-lvs/agent/cluster"
	"github.com/lvs-director/terraform-provider-lvs/agent/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/internal/partner"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/longlock"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ledgerPartners is the name under which the store has the other directors.
const ledgerPartners = "partners"

// partners are the other directors: where they are, and what they do.
type partners struct {
	agent   *Agent
	told    *store.Ledger[toldPartner]
	cluster *cluster.Cluster
	// last is the content of told, so that no reader waits behind a write to a stalled disk.
	last    atomic.Pointer[[]toldPartner]
	telling longlock.Mutex
}

// toldPartner is another director as Terraform has named it.
type toldPartner struct {
	Name     string `json:"name"`
	Endpoint string `json:"endpoint"`
}

func newPartners(a *Agent) *partners {
	p := &partners{agent: a, told: store.LedgerOf[toldPartner](a.store, ledgerPartners)}
	p.cluster = cluster.New(cluster.Config{Name: a.config.Name, Self: self{a}, Partners: p.known,
		Open: func(name, endpoint string) (cluster.Director, error) { return p.open(name, endpoint) }})
	return p
}

// Told implements httpapi.Partners.
func (p *partners) Told() spec.Partners {
	if p.last.Load() == nil {
		entries, err := p.told.Entries()
		if err != nil {
			p.agent.log.Error("cannot read the stored endpoints of the other directors", "error", err)
		}
		p.last.CompareAndSwap(nil, &entries)
	}
	all := spec.Partners{}
	for _, e := range *p.last.Load() {
		all[e.Name] = e.Endpoint
	}
	return all
}

// Tell implements httpapi.Partners.
func (p *partners) Tell(told spec.Partners) error {
	var entries []toldPartner
	for name, endpoint := range told {
		entries = append(entries, toldPartner{name, endpoint})
	}
	slices.SortFunc(entries, func(a, b toldPartner) int { return cmp.Compare(a.Name, b.Name) })
	p.telling.Lock()
	defer p.telling.Unlock()
	if err := p.told.Set(entries...); err != nil {
		return err
	}
	p.last.Store(&entries)
	// A director that has left the cluster never catches up.
	return p.agent.forgetMissed(slices.DeleteFunc(p.agent.store.Desired().MissedChanges(), func(m spec.MissedChange) bool {
		return told[m.Director] != ""
	}))
}

// Cluster implements httpapi.Partners.
func (p *partners) Cluster(ctx context.Context) spec.Cluster { return p.cluster.Ask(ctx) }

// snapshots returns the snapshots of the other directors, with nil for one that cannot be read.
func (p *partners) snapshots(ctx context.Context) serving.Cluster {
	all := serving.Cluster{}
	var mu sync.Mutex
	var asking sync.WaitGroup
	for name, endpoint := range p.known() {
		asking.Go(func() {
			var s *spec.Snapshot
			if c, err := p.open(name, endpoint); err == nil {
				s, _ = c.Snapshot(ctx) // lvs-agent status reports why
				c.Close()
			}
			mu.Lock()
			defer mu.Unlock()
			all[name] = s
		})
	}
	asking.Wait()
	return all
}

func (p *partners) known() spec.Partners { return partner.Known(p.agent.reloaded.Load(), p.Told()) }

func (p *partners) open(name, endpoint string) (*client.Client, error) {
	access, err := partner.ReadAccess(p.agent.reloaded.Load(), name, endpoint)
	if err != nil {
		return nil, err
	}
	access.Dial = p.agent.plane.dial
	return client.New(access)
}

// self answers for this director as a client does for another one.
type self struct{ *Agent }

// Status implements cluster.Director.
func (s self) Status(ctx context.Context) (*spec.Status, error) {
	status := s.Agent.Status(ctx)
	return &status, nil
}

// Snapshot returns the snapshot, which a degraded agent does not have.
func (s self) Snapshot(ctx context.Context) (*spec.Snapshot, error) {
	if err := s.store.Degraded(); err != nil {
		return nil, fmt.Errorf("it is degraded: %w", err)
	}
	return s.ownSnapshot(s.Agent.Status(ctx)), nil
}

// Events implements cluster.Director.
func (s self) Events(ctx context.Context, since uint64) iter.Seq2[spec.Event, error] {
	return eventsOf(ctx, s.events, since)
}

// eventsOf returns what is published after a revision, until the context ends or the reader is too slow.
func eventsOf(ctx context.Context, log *event.Log, since uint64) iter.Seq2[spec.Event, error] {
	return func(yield func(spec.Event, error) bool) {
		for ctx.Err() == nil {
			events, more, ok := log.Read(since)
			if !ok {
				since = log.Status().Revision
				continue
			}
			for _, e := range events {
				if since = e.Revision; !yield(e, nil) {
					return
				}
			}
			if len(events) > 0 {
				continue
			}
			select {
			case <-ctx.Done():
			case <-more:
			}
		}
	}
}
