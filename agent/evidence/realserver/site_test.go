package realserver

import (
	"context"
	"iter"
	"log/slog"
	"math"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance"
	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/housekeeping"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// site is a director with the virtual server web, its real servers and their clients.
type site struct {
	*Watch
	desired spec.Desired
	ledger  Ledger
	stop    func()

	mu       sync.Mutex
	backends map[netip.Addr]*backend
	// isBackup keeps the clients away, and isCutOff drops all probes. partnerReaches is what the other director finds.
	isBackup, isCutOff, partnerReaches bool
	// rate is the number of new clients a second, and lost counts those that have failed.
	rate, lost int
	// patience is how long a client waits for a response.
	patience time.Duration
	// totalsPeriod is how often the kernel updates its totals, and totalsAt when it last did.
	totalsPeriod time.Duration
	totalsAt     time.Time
	reads        int
	refusals     func(netip.AddrPort, netip.Addr)
	ports        uint16
}

// backend is a real server, whose behavior is a set of words:
//
//   - "dead" is silent, "off" does not even reply to ARP, and "closed" refuses everything.
//   - "novip" ignores the VIP, "onlyvip" refuses its own address, and "wildcard" responds to a query from its own address.
//   - "noping" ignores echo requests, "novipping" those for the VIP, and "nosyn" the director's SYNs, which "rejects" refuses.
//   - "ufw" ignores the sixth SYN within 30 s, and "far" is 150 ms away.
//   - "stalled" accepts connections but never responds, "slow" takes a second, "slower" 3 s, and "lasting" keeps them open.
//   - "sessions" has connections of 6 s.
//   - "curt" closes each connection at once, without serving it.
//   - "serving" completes handshakes without a rate of clients, and "stuck" has such clients that get no response.
//   - "failing" fails its health check, and "healthy" passes it regardless.
type backend struct {
	address netip.AddrPort
	words   string
	// failingSince is when its health check began to fail, or zero.
	failingSince time.Time

	// credit is for the scheduler.
	open           []openConnection
	closed, credit int
	// packets counts those of its clients, and handshakes the clients that it has accepted.
	packets    int
	handshakes uint16
	// total is what the kernel last published.
	total ipvs.Counts
	// clients, syns and pings count what it has got. synTimes is for ufw.
	clients, syns, pings int
	synTimes             []time.Time
}

// openConnection has when a connection ends, and how many packets its client sends then.
type openConnection struct {
	end     time.Time
	packets int
}

func (b *backend) is(words ...string) bool {
	return slices.ContainsFunc(strings.Fields(b.words), func(word string) bool { return slices.Contains(words, word) })
}

// newSite takes JSON members of the service. It has a health check only if one of them is "checked".
func newSite(t *testing.T, servers int, options ...string) *site {
	t.Helper()
	housekeeping.SetEpoch(time.Now())

	members := slices.DeleteFunc(slices.Clone(options), func(o string) bool { return o == checked || o == "" })
	service := st.Service(append([]string{`"recommended":true`, `"scheduler":"wrr"`}, members...)...)
	if !slices.Contains(options, checked) && !strings.Contains(strings.Join(options, ""), "health_check") {
		service.HealthCheck = nil
	}

	s := &site{ledger: store.LedgerOf[Record](store.InMemory(), "liveness"), backends: map[netip.Addr]*backend{}, stop: func() {}}
	s.desired = st.With(spec.Desired{}, spec.Change{Kind: spec.KindVirtualServer, Key: "web", Value: service})
	s.patience = 10 * time.Second
	s.desired.RealServers = spec.Servers[spec.RealServer]{}
	for i := 1; i <= servers; i++ {
		s.backends[addressOf(i).Addr()] = &backend{address: addressOf(i)}
		s.desired.RealServers.Put(spec.ServerKey{VirtualServer: "web", Address: addressOf(i)}, spec.RealServer{Weight: 1})
	}

	t.Cleanup(func() { s.stop() })
	return s
}

const checked, byNAT, udp = "checked", `"forwarding_method":"nat"`, `"protocol":"udp"`

func addressOf(n int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, byte(n >> 8), byte(n)}), 80)
}

func (s *site) service() spec.VirtualServer { return s.desired.VirtualServers["web"] }

// start replaces the agent.
func (s *site) start(t *testing.T) {
	t.Helper()
	s.stop()

	desired := func() spec.Desired { return s.desired }
	s.Watch = New(Config{
		Running: desired, Stored: desired, Held: s.held, Checks: checks{s}, Network: s, Counts: s, Clients: s, Ledger: s.ledger,
		PartnerReaches: func(context.Context, spec.ServerKey) bool { return locked(s, func() bool { return s.partnerReaches }) },
		Changed:        func(...string) {}, StatusChanged: func() {}, Log: slog.New(slog.DiscardHandler),
	})

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = s.Run(ctx) })
	running.Go(func() { s.sendClients(ctx) })
	s.stop = func() { cancel(); running.Wait() }
}

func locked[T bool | int | backend](s *site, f func() T) T {
	s.mu.Lock()
	defer s.mu.Unlock()
	return f()
}

func (s *site) edit(f func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f()
}

func (s *site) backend(n int) backend {
	return locked(s, func() backend { return *s.backends[addressOf(n).Addr()] })
}

// set gives a server its words. Its connections end if it closes its port or recovers from a stall.
func (s *site) set(n int, words string) {
	s.edit(func() {
		b := s.backends[addressOf(n).Addr()]
		wasStalled := b.is("stalled")
		b.words = words
		if wasStalled && !b.is("stalled") {
			b.closed, b.packets, b.open = b.closed+len(b.open), b.packets+2*len(b.open), nil
		}

		switch fails := b.is("dead", "off", "closed", "failing") && !b.is("healthy"); {
		case !fails:
			b.failingSince = time.Time{}
		case b.failingSince.IsZero():
			b.failingSince = time.Now()
		}
	})
}

func (s *site) verdict(n int) balance.Verdict { return s.Verdicts("web")[addressOf(n)] }

func (s *site) held() map[string]spec.VirtualServer {
	if locked(s, func() bool { return s.isBackup }) {
		return nil
	}
	return map[string]spec.VirtualServer{"web": s.service()}
}

// weightOf stands for the balancer, but spares any number of servers. The caller must hold mu.
func (s *site) weightOf(b *backend) int {
	if v := s.Verdicts("web")[b.address]; v.Out != "" || v.Paused != "" || s.isUnhealthy(b) {
		return 0
	}
	return s.desired.RealServers["web"][b.address].Weight
}

func (s *site) isUnhealthy(b *backend) bool {
	check := s.service().HealthCheck
	return check != nil && !b.failingSince.IsZero() && time.Since(b.failingSince) >= 3*check.Interval.Std()
}

func (s *site) sendClients(ctx context.Context) {
	for {
		rate := locked(s, func() int { return s.rate })
		if !goroutine.Sleep(ctx, time.Second/time.Duration(max(1, rate))) {
			return
		}
		if rate > 0 {
			s.sendClient()
		}
	}
}

func (s *site) sendClient() {
	s.mu.Lock()
	var to *backend
	total := 0
	for i := range len(s.backends) {
		b := s.backends[addressOf(i+1).Addr()]
		weight := s.weightOf(b)
		if b.credit, total = b.credit+weight, total+weight; weight > 0 && (to == nil || b.credit > to.credit) {
			to = b
		}
	}
	if to == nil {
		s.lost++
		s.mu.Unlock()
		return
	}

	to.credit, to.clients = to.credit-total, to.clients+1
	// A client sends a SYN, an ACK and its request, then acknowledges the response, and ends with a FIN.
	to.packets += 3
	lastPackets := 2
	if !to.is("dead", "off", "closed", "novip") {
		to.handshakes++
	}

	lasts, isRefusedHere := 5*time.Millisecond, to.is("closed") && s.service().ForwardingMethod == spec.NAT
	switch {
	case isRefusedHere, to.is("curt"):
		s.lost++
	case to.is("dead", "off", "closed", "novip"):
		s.lost, to.packets, lasts, lastPackets = s.lost+1, to.packets-2, time.Minute, 0
	case to.is("stalled"):
		s.lost, lasts, lastPackets = s.lost+1, s.patience, 1
	case to.is("slow"):
		lasts = time.Second
	case to.is("slower") && to.is("lasting"):
		lasts = time.Hour
		time.AfterFunc(3*time.Second, func() { s.edit(func() { to.packets++ }) })
	case to.is("sessions"):
		lasts = 6 * time.Second
	case to.is("slower"):
		lasts = 3 * time.Second
	case to.is("lasting"):
		to.packets, lasts, lastPackets = to.packets+1, time.Hour, 1
	}
	to.open = append(to.open, openConnection{time.Now().Add(lasts), lastPackets})
	report := s.refusals
	s.mu.Unlock()

	if isRefusedHere && report != nil {
		report(to.address, st.VIP(7))
	}
}

func (s *site) ReadServices(_ context.Context, keys ...ipvs.ServiceKey) (ipvs.Table, ipvs.Stats, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.reads++

	service := ipvs.Service{Destinations: map[netip.AddrPort]ipvs.Destination{}}
	stats := ipvs.ServiceStats{Destinations: map[netip.AddrPort]ipvs.DestinationStats{}}
	stats.Traffic.PerSecond.Connections = uint64(s.rate)

	updatesTotals := time.Since(s.totalsAt) >= s.totalsPeriod
	if updatesTotals {
		s.totalsAt = time.Now()
	}

	for _, b := range s.backends {
		b.open = slices.DeleteFunc(b.open, func(c openConnection) bool {
			hasEnded := !c.end.After(time.Now())
			if hasEnded {
				b.closed, b.packets = b.closed+1, b.packets+c.packets
			}
			return hasEnded
		})

		if updatesTotals {
			b.total = ipvs.Counts{Connections: uint64(b.clients), IncomingPackets: uint64(b.packets)}
		}

		service.Destinations[b.address] = ipvs.Destination{Weight: uint32(s.weightOf(b))}
		stats.Destinations[b.address] = ipvs.DestinationStats{
			Connections: ipvs.Connections{Active: uint32(len(b.open)), Inactive: uint32(b.closed)},
			Traffic:     ipvs.Traffic{Total: b.total},
		}
		stats.Traffic.Total.Connections += b.total.Connections
		stats.Traffic.Total.IncomingPackets += b.total.IncomingPackets
	}
	return ipvs.Table{keys[0]: service}, ipvs.Stats{keys[0]: stats}, nil
}

// receive counts a probe, and returns the server as it is then.
func (s *site) receive(server netip.Addr, isSYN bool) (_ backend, isBanned bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	b := s.backends[server]
	if !isSYN {
		b.pings++
	} else {
		b.syns++
		b.synTimes = append(slices.DeleteFunc(b.synTimes, func(at time.Time) bool { return time.Since(at) > banWindow }), time.Now())
	}

	if s.isCutOff {
		return backend{words: "dead"}, false
	}
	return *b, isSYN && b.is("ufw") && len(b.synTimes) >= 6
}

func (s *site) Probe(ctx context.Context, server netip.Addr, path spec.VIPPath) error {
	isOwn, isSYN := path.VIP == server, path.Port != 0
	b, isBanned := s.receive(server, isSYN)

	dropsSYN := isSYN && b.is("nosyn") || isBanned
	dropsPing := !isSYN && (b.is("noping") || b.is("novipping") && !isOwn)
	switch {
	case b.is("off"):
		return syscall.EHOSTUNREACH
	case b.is("dead"), b.is("novip") && !isOwn, dropsSYN, dropsPing:
		<-ctx.Done()
		return spec.VIPError{Path: path}
	case b.is("far") && !goroutine.Sleep(ctx, 150*time.Millisecond):
		return spec.VIPError{Path: path}
	case isSYN && (b.is("closed", "rejects") || b.is("onlyvip") && isOwn || s.service().Protocol == spec.UDP):
		return spec.VIPError{Path: path, Refused: true}
	}
	return nil
}

func (s *site) Server(_ context.Context, c probe.ServerCheck) error {
	if b := locked(s, func() backend { return *s.backends[c.Server.Address.Addr()] }); b.is("closed", "onlyvip") {
		return syscall.ECONNREFUSED
	}
	return nil
}

func (s *site) Query(ctx context.Context, server netip.Addr, _ spec.VIPPath, payload []byte) spec.Handshakes {
	switch b := locked(s, func() backend { return *s.backends[server] }); {
	case b.is("closed"):
		return spec.Handshakes{Outcome: spec.HandshakeRefused}
	case b.is("dead", "off", "novip"), payload == nil:
		<-ctx.Done()
		return spec.Handshakes{Outcome: spec.HandshakeSilent}
	case b.is("wildcard"):
		return spec.Handshakes{Outcome: spec.HandshakeSilent, WrongSource: server}
	}
	return spec.Handshakes{Outcome: spec.HandshakeAnswered}
}

func (s *site) WatchRefusals(ctx context.Context, _ netip.Addr, report func(netip.AddrPort, netip.Addr)) {
	s.edit(func() { s.refusals = report })
	<-ctx.Done()
	s.edit(func() { s.refusals = nil })
}

func (*site) LinkOf(netip.Addr) string { return "eth0" }

func (s *site) Solicit(_ context.Context, _ string, host netip.Addr, _ time.Duration) (bool, error) {
	return locked(s, func() bool { return !s.isCutOff && !s.backends[host].is("off", "dead") }), nil
}

func (s *site) Table() iter.Seq[conntable.Entry] {
	s.mu.Lock()
	defer s.mu.Unlock()

	var entries []conntable.Entry
	add := func(b *backend, state string, port uint16) {
		entries = append(entries, conntable.Entry{
			Protocol: "TCP", State: state, Server: b.address, Local: true,
			Client: netip.AddrPortFrom(st.VIP(7), port), Virtual: netip.AddrPortFrom(s.service().Address, 80),
		})
	}

	for _, b := range s.backends {
		if b.is("serving") {
			s.ports++
			add(b, "ESTABLISHED", s.ports)
		} else if b.handshakes > 0 {
			add(b, "ESTABLISHED", b.handshakes)
		}
		hasRefusedClients := b.is("closed") && len(b.open) > 0
		if b.is("stuck") || hasRefusedClients {
			add(b, "SYN_RECV", math.MaxUint16)
		}
	}
	return slices.Values(entries)
}

func (*site) DirectorAddresses() map[netip.Addr]bool { return nil }
func (*site) IsSloppy() bool                         { return false }
func (*site) RewritesClients() bool                  { return false }
func (*site) ReportsClients() bool                   { return true }

func (s *site) ServersInService(string) map[netip.AddrPort]spec.RealServer {
	all := map[netip.AddrPort]spec.RealServer{}
	for address, server := range s.desired.RealServers["web"] {
		if s.Verdicts("web")[address].Out == "" {
			all[address] = server
		}
	}
	return all
}

func (s *site) ProbeServers(_ context.Context, _ string, servers []netip.AddrPort, _ []netip.Addr) map[netip.AddrPort]spec.Warning {
	problems := map[netip.AddrPort]spec.Warning{}
	for _, address := range servers {
		if b, _ := s.receive(address.Addr(), true); b.is("dead", "off", "novip", "nosyn", "stuck") {
			problems[address] = spec.Warning{Reason: spec.ReasonServerSilent}
		}
	}
	return problems
}

// checks runs a round at each multiple of the interval.
type checks struct{ *site }

func (c checks) Server(key spec.ServerKey) (spec.Health, string) {
	if locked(c.site, func() bool { return c.isUnhealthy(c.backends[key.Address.Addr()]) }) {
		return spec.Unhealthy, "it fails"
	}
	return spec.Healthy, ""
}

func (c checks) Facts(key spec.ServerKey) (f spec.CheckFacts, hasCheck bool) {
	check := c.service().HealthCheck
	if check == nil {
		return f, false
	}

	b := locked(c.site, func() backend { return *c.backends[key.Address.Addr()] })
	f.At = housekeeping.Floor(time.Now(), check.Interval.Std())
	if f.Passed = b.failingSince.IsZero() || b.failingSince.After(f.At); !f.Passed {
		f.Reason = "it fails"
	}
	return f, true
}
