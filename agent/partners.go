package agent

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/cluster"
	"github.com/lvs-director/terraform-provider-lvs/agent/config"
	"github.com/lvs-director/terraform-provider-lvs/agent/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ledgerPartners is the name under which the store has the other directors.
const ledgerPartners = "partners"

// partnerTimeout bounds a question to another director.
const partnerTimeout = 4 * time.Second

// partners are the other directors: where they are, and what they do.
type partners struct {
	agent   *Agent
	told    *store.Ledger[partner]
	cluster *cluster.Cluster
}

// partner is another director as Terraform has named it.
type partner struct {
	Name     string `json:"name"`
	Endpoint string `json:"endpoint"`
}

func newPartners(a *Agent) *partners {
	p := &partners{agent: a, told: store.LedgerOf[partner](a.store, ledgerPartners)}
	p.cluster = cluster.New(cluster.Config{Name: a.config.Name, Self: self{a}, Partners: p.known,
		Open: func(name, endpoint string) (cluster.Director, error) { return p.open(name, endpoint) }})
	return p
}

// Told implements httpapi.Partners.
func (p *partners) Told() spec.Partners {
	all := spec.Partners{}
	entries, err := p.told.Entries()
	if err != nil {
		p.agent.log.Error("what Terraform has said of the other directors cannot be read", "error", err)
	}
	for _, e := range entries {
		all[e.Name] = e.Endpoint
	}
	return all
}

// Tell implements httpapi.Partners.
func (p *partners) Tell(told spec.Partners) error {
	var entries []partner
	for name, endpoint := range told {
		entries = append(entries, partner{name, endpoint})
	}
	slices.SortFunc(entries, func(a, b partner) int { return cmp.Compare(a.Name, b.Name) })
	if err := p.told.Set(entries...); err != nil {
		return err
	}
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

// known returns the other directors. Those in the agent's file come before those that Terraform has told.
func (p *partners) known() spec.Partners {
	if own := p.agent.reloaded.Load().Partners.Endpoints; own != nil {
		return own
	}
	return p.Told()
}

// open returns a client for another director.
func (p *partners) open(name, endpoint string) (*client.Client, error) {
	c := p.agent.reloaded.Load()
	if c.Partners.Endpoints == nil && ofThisMachine(endpoint) && !ofThisMachine(c.Listen) {
		return nil, fmt.Errorf("it is at %s for Terraform, on that one's own machine: give this director its address, by partners { "+
			"endpoints = { %s = \"https://…\" } } in agent.hcl", endpoint, name)
	}
	access := client.Config{Name: name, Endpoint: endpoint, Timeout: partnerTimeout}
	if !strings.HasPrefix(endpoint, "https://") {
		return client.New(access)
	}
	certificate, ca := c.PartnerFiles()
	var err error
	if access.ClientCert, err = readCertificate(certificate); err != nil {
		return nil, err
	}
	access.ClientKey = access.ClientCert
	if ca != "" {
		if access.CACert, err = os.ReadFile(ca); err != nil { // #nosec G304 -- a file that the agent's names
			return nil, fmt.Errorf("read the CA of the other directors: %w", err)
		}
	}
	return client.New(access)
}

// readCertificate returns the certificate to ask others with, and its key. The error says how to make one.
func readCertificate(file string) ([]byte, error) {
	if file == "" {
		return nil, errors.New("this director has no certificate to ask it with: name one with partners.cert_file in agent.hcl")
	}
	data, err := os.ReadFile(file) // #nosec G304 -- a file that the agent's names
	if !errors.Is(err, fs.ErrNotExist) {
		return data, err
	}
	remedy := "run lvs-agent renew on this director"
	if _, err := os.Lstat(filepath.Join(filepath.Dir(file), authorityKey)); err != nil {
		remedy = "run lvs-agent admit on the director that has the CA's key, and lvs-agent renew --join CODE on this one"
	}
	return nil, fmt.Errorf("this director has no certificate to ask it with (%s): %s", file, remedy)
}

// ofThisMachine reports whether an endpoint, or the address of a listener, is reached from the same machine alone.
func ofThisMachine(endpoint string) bool {
	_, address, found := strings.Cut(endpoint, "://")
	if !found {
		address = endpoint
	}
	return strings.HasPrefix(endpoint, "unix://") || config.IsLoopback(address)
}

// self answers for this director as a client does for another one.
type self struct{ *Agent }

// Status implements cluster.Director.
func (s self) Status(ctx context.Context) (*spec.Status, error) {
	status := s.Agent.Status(ctx)
	return &status, nil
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
