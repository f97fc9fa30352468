// Package liveness runs the probes that recommended virtual servers derive for their real servers. Nobody has asked for them, so a
// failure counts only with evidence that the probe can pass, or that clients fail too. docs/decisions/defaults.md has the design.
package liveness

import (
	"cmp"
	"context"
	"iter"
	"log/slog"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/unanswered"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// interval is that of a default health check. A large director takes longer, so that it probes at most 250 servers a second.
	interval          = 2 * time.Second
	intervalPerServer = 4 * time.Millisecond
	// maxConcurrent bounds the sockets of a round.
	maxConcurrent = 256
)

// Record is a server that is out for a proven probe. The next agent would otherwise send it clients, because the probe has never
// passed there.
type Record struct {
	VirtualServer string         `json:"virtual_server"`
	Server        netip.AddrPort `json:"server"`
	Probe         uint8          `json:"probe"`
	Reason        string         `json:"reason"`
}

// Ledger has the records on disk.
type Ledger interface {
	Entries() ([]Record, error)
	Set(...Record) error
}

// Datagrams runs a udp check.
type Datagrams interface {
	Server(context.Context, probe.ServerCheck) error
}

// Config has the dependencies of a Watch.
type Config struct {
	Running func() spec.Desired
	// VIPs is nil on a host that cannot probe. Nothing else is then used, except for Ledger.
	VIPs      probe.VIPProber
	Datagrams Datagrams

	// Table, Directors and IsSloppy are those of unanswered.Config, and Findings is that of its Watch.
	Table     func() iter.Seq[conntable.Entry]
	Directors func() map[netip.Addr]bool
	IsSloppy  func() bool
	Findings  func() map[string]unanswered.Finding

	Ledger Ledger
	// Changed is called with the virtual servers for which Unresponsive has a new result.
	Changed func(virtualServers ...string)
	Log     *slog.Logger
}

// Watch probes the real servers in rounds.
type Watch struct {
	config Config
	wake   chan struct{}

	// These belong to Run. inherited has the records of the previous agent, until the first round.
	servers    map[target]*server
	inherited  map[spec.ServerKey]Record
	handshakes unanswered.Handshakes

	// mu guards out, which is replaced and never modified.
	mu  sync.Mutex
	out spec.Servers[string]
}

// New returns a Watch that knows which servers the previous agent had taken out.
func New(c Config) *Watch {
	w := &Watch{config: c, wake: make(chan struct{}, 1), inherited: map[spec.ServerKey]Record{}, out: spec.Servers[string]{}}

	records, err := c.Ledger.Entries()
	if err != nil {
		c.Log.Warn("cannot read which real servers had failed their derived probes", "error", err)
	}
	for _, r := range records {
		key := spec.ServerKey{VirtualServer: r.VirtualServer, Address: r.Server}
		w.inherited[key] = r
		w.out.Put(key, r.Reason)
	}
	return w
}

// Unresponsive returns the real servers of a virtual server that fail, with the reasons. The caller must not modify the map.
func (w *Watch) Unresponsive(service string) map[netip.AddrPort]string {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.out[service]
}

// Trigger signals that the virtual servers have changed. It does not block.
func (w *Watch) Trigger() { goroutine.Wake(w.wake) }

// Run works until the context is done.
func (w *Watch) Run(ctx context.Context) error {
	for {
		began := time.Now()
		w.round(ctx)

		if len(w.servers) == 0 {
			select {
			case <-ctx.Done():
				return nil
			case <-w.wake:
			}
		}

		period := max(interval, time.Duration(len(w.servers))*intervalPerServer)
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(period - time.Since(began)):
		}
	}
}

func (w *Watch) round(ctx context.Context) {
	d := w.config.Running()
	w.track(d)

	targets := slices.SortedFunc(maps.Keys(w.servers), func(a, b target) int { return a.key.Compare(b.key) })
	rounds := make([]round, len(targets))
	isStuck := w.stuckServers()

	var probes errgroup.Group
	probes.SetLimit(maxConcurrent)
	for i, t := range targets {
		s := w.servers[t]
		onlyPings := s.onlyPings(t.probes.Unchecked, isStuck(t.key))
		probes.Go(func() error { rounds[i] = w.probe(ctx, t, onlyPings, &s.lateErrors); return nil })
	}
	_ = probes.Wait() // no probe returns an error

	// A probe that a shutdown has cut short shows nothing.
	if ctx.Err() != nil {
		return
	}

	if len(targets) > 0 {
		w.record(d, targets, rounds, isStuck)
	}
	w.publish()
}

// stuckServers returns a test for the servers whose clients get no response.
func (w *Watch) stuckServers() func(spec.ServerKey) bool {
	findings := w.config.Findings()

	return func(key spec.ServerKey) bool {
		_, isStuck := findings[key.VirtualServer].Servers[key.Address]
		return isStuck
	}
}

// track follows the configuration. A renamed virtual server keeps what is known about its servers.
func (w *Watch) track(d spec.Desired) {
	next := map[target]*server{}
	defer func() { w.servers, w.inherited = next, nil }()
	if w.config.VIPs == nil {
		return
	}

	for name, v := range d.VirtualServers {
		if !v.Recommended {
			continue
		}

		for address, config := range d.RealServers[name] {
			t := target{spec.ServerKey{VirtualServer: name, Address: address}, recommended.ProbesOf(&v, address, config)}
			if t.probes != (recommended.Probes{}) {
				next[t] = w.serverOf(t, d.RenamedFrom(spec.KindVirtualServer, name))
			}
		}
	}
}

func (w *Watch) serverOf(t target, formerName string) *server {
	former := t
	former.key.VirtualServer = formerName
	if known := cmp.Or(w.servers[t], w.servers[former]); known != nil {
		return known
	}

	s := &server{}
	if r, wasOut := w.inherited[t.key]; wasOut && kind(r.Probe) < kinds {
		s.proven[r.Probe] = true
		s.takeOut(kind(r.Probe), r.Reason, time.Now())
	}
	return s
}

// record passes each server its round. The connection table is read only while a server is about to be taken out.
func (w *Watch) record(d spec.Desired, targets []target, rounds []round, isStuck func(spec.ServerKey) bool) {
	hasSuspects := func() bool {
		return slices.ContainsFunc(targets, func(t target) bool { return w.servers[t].isSuspect() })
	}
	sample := func() func(spec.ServerKey) bool {
		return w.handshakes.Next(w.config.Table(), w.config.Directors(), d.VirtualServers, w.config.IsSloppy())
	}

	hasServed := func(spec.ServerKey) bool { return false }
	wasWatching := hasSuspects()
	if wasWatching {
		hasServed = sample()
	}

	now := time.Now()
	for i, t := range targets {
		s := w.servers[t]

		// Before its first failure, the server may have been working.
		s.record(rounds[i], t.probes.Unchecked, witnesses{served: s.isSuspect() && hasServed(t.key), stuck: isStuck(t.key)}, now)
	}

	switch {
	case !hasSuspects():
		w.handshakes = unanswered.Handshakes{}
	case !wasWatching:
		sample()
	}
}

func (w *Watch) publish() {
	out := spec.Servers[string]{}
	var records []Record
	for t, s := range w.servers {
		if s.out == "" {
			continue
		}

		out.Put(t.key, s.out)
		if s.proven[s.by] {
			records = append(records, Record{VirtualServer: t.key.VirtualServer, Server: t.key.Address, Probe: uint8(s.by), Reason: s.out})
		}
	}

	w.mu.Lock()
	before := w.out
	w.out = out
	w.mu.Unlock()

	changed := slices.Concat(slices.Collect(maps.Keys(before)), slices.Collect(maps.Keys(out)))
	changed = slices.DeleteFunc(changed, func(name string) bool { return maps.Equal(before[name], out[name]) })
	if len(changed) == 0 {
		return
	}

	w.config.Changed(changed...)
	if err := w.config.Ledger.Set(records...); err != nil {
		w.config.Log.Warn("cannot record which real servers fail their derived probes; a restart would return them to service", "error", err)
	}
}
