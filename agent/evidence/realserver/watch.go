package realserver

import (
	"cmp"
	"context"
	"iter"
	"log/slog"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Config has the dependencies of a Watch.
type Config struct {
	// Running has the derived values, and Stored only what the operator has set.
	Running, Stored func() spec.Desired
	// Held returns the virtual servers whose clients come to this director.
	Held   func() map[string]spec.VirtualServer
	Checks Checks
	// Network is nil on a host that cannot probe. Only Ledger is then used.
	Network Network
	Counts  Counts
	Clients Clients

	// PartnerReaches reports whether another director finds a real server working.
	PartnerReaches func(context.Context, spec.ServerKey) bool

	Ledger Ledger
	// Changed is called with the virtual servers whose Verdicts have changed, and StatusChanged for Findings and Facts.
	Changed       func(virtualServers ...string)
	StatusChanged func()
	Log           *slog.Logger
}

// Checks are the health checks of the real servers.
type Checks interface {
	Server(spec.ServerKey) (_ spec.Health, reason string)
	Facts(spec.ServerKey) (_ spec.CheckFacts, hasCheck bool)
}

// Clients is what the connection table shows, and how its entries are to be understood.
type Clients interface {
	Table() iter.Seq[conntable.Entry]
	// DirectorAddresses returns those from which the directors connect. They are no clients.
	DirectorAddresses() map[netip.Addr]bool
	// IsSloppy reports whether packets other than a SYN create connections (sloppy_tcp).
	IsSloppy() bool
	// RewritesClients reports whether the operator's netfilter rules may replace the source of nat connections.
	RewritesClients() bool
	// ReportsClients is false if the operator wants no findings.
	ReportsClients() bool
	// ServersInService returns the real servers of a virtual server that are healthy and get connections, or are only paused.
	ServersInService(service string) map[netip.AddrPort]spec.RealServer
	// ProbeServers sends some real servers a SYN as IPVS would, and returns the problems of those that fail. With nat, it comes from
	// clients.
	ProbeServers(ctx context.Context, service string, servers []netip.AddrPort, clients []netip.Addr) map[netip.AddrPort]spec.Warning
}

// Watch has the evidence about all real servers.
type Watch struct {
	config   Config
	verdicts verdicts
	// examinations has the goroutines that follow up on hints.
	examinations sync.WaitGroup

	// previous belongs to the loop of findings.go, and handshakes to that of rounds.go.
	previous   sample
	handshakes handshakes

	// mu guards the remaining fields and all that they lead to. It is never held during a probe.
	mu       sync.Mutex
	services map[string]*service
	// revision is that of the configuration that services follows, unless isOutdated.
	revision   uint64
	isOutdated bool
	// reconfigured is closed by the next Trigger.
	reconfigured chan struct{}
	// inherited has the records of the previous agent, until services has taken them.
	inherited map[spec.ServerKey]Record
	// directors has their addresses at the last sample of the connection table.
	directors map[netip.Addr]bool
}

// service is the evidence about one virtual server.
type service struct {
	name    string
	spec    spec.VirtualServer
	servers map[netip.AddrPort]*server

	traffic traffic
	// clients is nil unless this director has the VIP, and has seen clients since it last changed the forwarding.
	clients *recentClients
}

// New returns a Watch that knows which servers the previous agent had taken out.
func New(c Config) *Watch {
	w := &Watch{config: c, isOutdated: true, reconfigured: make(chan struct{})}
	w.inherit()
	return w
}

// Trigger signals that the virtual servers have changed. It does not wait for a probe.
func (w *Watch) Trigger() {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.isOutdated = true
	close(w.reconfigured)
	w.reconfigured = make(chan struct{})
}

// Run works until the context is done.
func (w *Watch) Run(ctx context.Context) error {
	if w.config.Network == nil {
		w.publishAll() // nothing could end what the previous agent has found
		<-ctx.Done()
		return nil
	}

	var loops sync.WaitGroup
	loops.Go(func() { w.pollCounts(ctx) })
	loops.Go(func() { w.repeat(ctx, roundInterval, w.probeRound) })
	loops.Go(func() { w.repeat(ctx, sampleInterval, w.sampleRound) })
	loops.Go(func() { w.repeat(ctx, roundInterval, (&hosts{Watch: w}).round) })
	loops.Wait()

	w.examinations.Wait()
	return nil
}

// repeat runs a round at each multiple of an interval, while there are virtual servers.
func (w *Watch) repeat(ctx context.Context, interval time.Duration, round func(context.Context)) {
	for ctx.Err() == nil {
		began := time.Now()
		round(ctx)

		w.awaitServices(ctx)
		sleepUntil(ctx, nextTick(began, interval))
	}
}

func (w *Watch) awaitServices(ctx context.Context) {
	w.mu.Lock()
	isIdle, reconfigured := len(w.services) == 0 && !w.isOutdated, w.reconfigured
	w.mu.Unlock()

	if isIdle {
		select {
		case <-ctx.Done():
		case <-reconfigured:
		}
	}
}

// track follows the configuration. A renamed virtual server keeps what is known about its servers.
func (w *Watch) track() {
	d := w.config.Running()

	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.isOutdated && d.Revision == w.revision {
		return
	}

	next := make(map[string]*service, len(d.VirtualServers))
	for name, v := range d.VirtualServers {
		var former *service
		if formerName := d.RenamedFrom(spec.KindVirtualServer, name); !hasKey(d.VirtualServers, formerName) {
			former = w.services[formerName]
		}

		s := cmp.Or(w.services[name], former, &service{})
		if !s.forwardsAs(v) {
			s.clients = nil
		}
		s.name, s.spec = name, v
		w.trackServers(s, d.RealServers[name])
		next[name] = s
	}
	w.services, w.revision, w.isOutdated, w.inherited = next, d.Revision, false, nil
}

func (s *service) forwardsAs(v spec.VirtualServer) bool {
	hasSameEndpoint := v.Address == s.spec.Address && v.Port == s.spec.Port
	return hasSameEndpoint && v.ForwardingMethod == s.spec.ForwardingMethod && v.SourceAddress() == s.spec.SourceAddress()
}

// trackServers starts anew with a server whose probes have changed.
func (w *Watch) trackServers(of *service, configured map[netip.AddrPort]spec.RealServer) {
	next := make(map[netip.AddrPort]*server, len(configured))
	for address, config := range configured {
		t := targetOf(&of.spec, address, config)

		s := of.servers[address]
		if s == nil || s.target.probes != t.probes {
			s = &server{service: of}
			s.resume(w.inherited[spec.ServerKey{VirtualServer: of.name, Address: address}], t)
		}
		s.target = t
		next[address] = s
	}
	of.servers = next
}

func hasKey(services map[string]spec.VirtualServer, name string) bool {
	_, has := services[name]
	return has
}
