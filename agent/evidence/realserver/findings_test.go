package realserver

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var (
	vip      = netip.MustParseAddrPort("192.0.2.100:80")
	rs1, rs2 = netip.MustParseAddrPort("10.0.0.21:80"), netip.MustParseAddrPort("10.0.0.22:80")
	client   = netip.MustParseAddr("198.51.100.1")
	other    = netip.MustParseAddr("198.51.100.2")
	scanner  = netip.MustParseAddr("203.0.113.9")
	partner  = netip.MustParseAddr("192.0.2.12")
)

// probeAttempts is how many sources a real probe tries.
const probeAttempts = 3

// sampledSite is a director with one service.
type sampledSite struct {
	*Watch
	t        *testing.T
	service  spec.VirtualServer
	servers  map[netip.AddrPort]spec.RealServer
	isBackup bool
	rewrites bool
	isSloppy bool
	table    []conntable.Entry
	// silent has the servers that respond to no probe, except to one from admitted.
	silent   map[netip.AddrPort]bool
	admitted netip.Addr
	reason   string

	probes, read, connections int
}

func newSampledSite(t *testing.T, method spec.ForwardingMethod) *sampledSite {
	s := &sampledSite{
		t:       t,
		service: spec.VirtualServer{Address: vip.Addr(), Port: 80, Protocol: spec.TCP, ForwardingMethod: method},
		servers: map[netip.AddrPort]spec.RealServer{rs1: {}, rs2: {}},
		silent:  map[netip.AddrPort]bool{},
	}
	s.Watch = New(Config{
		Held: func() map[string]spec.VirtualServer {
			if s.isBackup {
				return nil
			}
			return map[string]spec.VirtualServer{"web": s.service}
		},
		Running: func() spec.Desired {
			return spec.Desired{
				VirtualServers: map[string]spec.VirtualServer{"web": s.service}, RealServers: spec.Servers[spec.RealServer]{"web": s.servers},
			}
		},
		Clients: s, Ledger: store.LedgerOf[Record](store.InMemory(), "liveness"), StatusChanged: func() {}, Log: slog.New(slog.DiscardHandler),
	})
	s.rounds(1)
	return s
}

func (s *sampledSite) ServersInService(string) map[netip.AddrPort]spec.RealServer {
	return maps.Clone(s.servers)
}

func (*sampledSite) DirectorAddresses() map[netip.Addr]bool {
	return map[netip.Addr]bool{partner: true}
}

func (s *sampledSite) RewritesClients() bool { return s.rewrites }
func (s *sampledSite) IsSloppy() bool        { return s.isSloppy }
func (*sampledSite) ReportsClients() bool    { return true }

func (s *sampledSite) Table() iter.Seq[conntable.Entry] {
	return func(yield func(conntable.Entry) bool) {
		for _, e := range s.table {
			if s.read++; !yield(e) {
				return
			}
		}
	}
}

func (s *sampledSite) ProbeServers(_ context.Context, _ string, servers []netip.AddrPort, clients []netip.Addr) map[netip.AddrPort]spec.Warning {
	problems := map[netip.AddrPort]spec.Warning{}
	for _, server := range servers {
		s.probes++
		if s.silent[server] && !slices.Contains(clients[:min(len(clients), probeAttempts)], s.admitted) {
			problems[server] = spec.Warning{Reason: cmp.Or(s.reason, spec.ReasonNoReturnRoute)}
		}
	}
	return problems
}

// connect adds an entry for each of some servers.
func (s *sampledSite) connect(from netip.Addr, state string, servers ...netip.AddrPort) {
	for _, server := range servers {
		source := netip.AddrPortFrom(from, uint16(1000+s.connections))
		s.connections++
		s.table = append(s.table, conntable.Entry{Protocol: "TCP", State: state, Client: source, Virtual: vip, Server: server, Local: true})
	}
}

func (s *sampledSite) rounds(n int) {
	for range n {
		s.Trigger()
		s.sampleRound(context.Background())
	}
}

func (s *sampledSite) silence(servers ...netip.AddrPort) {
	for _, server := range servers {
		s.silent[server] = true
	}
}

func (s *sampledSite) verdict() string {
	f := s.Findings()["web"]
	if f.All {
		return "all"
	}
	return fmt.Sprint(len(f.Servers))
}

func (s *sampledSite) wantNow(verdict string) {
	s.t.Helper()
	if got := s.verdict(); got != verdict {
		s.t.Errorf("the failing servers are %s, want %s", got, verdict)
	}
}

func TestVerdicts(t *testing.T) {
	t.Parallel()
	const stuck, done = "SYN_RECV", "FIN_WAIT"
	dr, nat := spec.DirectRouting, spec.NAT
	breaks := func(s *sampledSite) { s.silence(rs1, rs2); s.connect(client, stuck, rs1, rs2); s.rounds(3) }
	works := func(s *sampledSite) { s.connect(client, done, rs1, rs2); s.rounds(1) }
	masquerades := func(s *sampledSite) { s.rewrites = true; s.silence(rs1, rs2) }
	strays := func(s *sampledSite) {
		s.connect(scanner, "ESTABLISHED", rs1, rs2)
		s.connect(scanner, "CLOSE", rs1, rs2)
		s.rounds(1)
	}

	for name, tt := range map[string]struct {
		method spec.ForwardingMethod
		story  func(*sampledSite)
		want   string
	}{
		"no server responds":     {dr, breaks, "all"},
		"old connections remain": {nat, func(s *sampledSite) { s.connect(client, "ESTABLISHED", rs1, rs2); s.rounds(1); breaks(s) }, "all"},
		"the clients have left":  {nat, func(s *sampledSite) { s.connect(other, stuck, rs1); breaks(s); s.table = nil }, "all"},
		"a closed port behind a masquerade": {nat, func(s *sampledSite) {
			masquerades(s)
			works(s)
			s.reason = spec.ReasonServerRefuses
			s.connect(client, "CLOSE", rs1)
		}, "all"},
		"one of two masqueraded servers fails a quiet service": {nat, func(s *sampledSite) {
			masquerades(s)
			for range 3 {
				s.connect(client, stuck, rs1)
				s.rounds(1)
				s.connect(client, done, rs2)
				s.rounds(1)
			}
		}, "1"},
		"the only dr client has left":            {dr, func(s *sampledSite) { breaks(s); s.table = nil }, "all"},
		"the only nat client is stuck":           {nat, func(s *sampledSite) { works(s); breaks(s) }, "all"},
		"known clients fail behind a masquerade": {nat, func(s *sampledSite) { masquerades(s); works(s); breaks(s) }, "all"},
		"one client is stuck just after the last served one": {dr, func(s *sampledSite) {
			works(s)
			s.connect(client, stuck, rs1)
			works(s)
			s.silence(rs1)
			s.connect(client, done, rs2)
		}, "1"},
		"sloppy, stray packets come first": {dr, func(s *sampledSite) {
			s.isSloppy = true
			s.silence(rs1, rs2)
			strays(s)
			for range 3 {
				breaks(s)
			}
		}, "all"},
		"sloppy, stray packets continue": {nat, func(s *sampledSite) { s.isSloppy = true; works(s); breaks(s); strays(s); s.wantNow("all") }, "all"},
		"only one gets a client":         {dr, func(s *sampledSite) { s.silence(rs1, rs2); s.connect(client, stuck, rs1) }, "all"},
		"only the witness passes":        {nat, func(s *sampledSite) { breaks(s); s.connect(partner, done, rs1, rs2) }, "all"},
		"one of two is broken":           {dr, func(s *sampledSite) { s.silence(rs1); s.connect(client, stuck, rs1); s.connect(client, done, rs2) }, "1"},
		"a closed port, unchecked": {nat, func(s *sampledSite) {
			s.reason = spec.ReasonServerRefuses
			s.silence(rs1, rs2)
			s.connect(client, "CLOSE", rs1)
		}, "all"},
		"known clients fail behind a firewall": {dr, func(s *sampledSite) { s.silence(rs1, rs2); works(s); breaks(s) }, "all"},

		"idle":                 {dr, func(s *sampledSite) { s.silence(rs1, rs2) }, "0"},
		"half-open monitors":   {dr, func(s *sampledSite) { s.connect(client, stuck, rs1, rs2) }, "0"},
		"one-armed nat":        {nat, func(s *sampledSite) { s.silence(rs1, rs2); s.connect(partner, stuck, rs1, rs2) }, "0"},
		"clients reset":        {dr, func(s *sampledSite) { s.silence(rs1, rs2); s.connect(client, "CLOSE", rs1, rs2) }, "0"},
		"a firewall, scanners": {dr, func(s *sampledSite) { s.silence(rs1, rs2); works(s); s.connect(scanner, stuck, rs1, rs2) }, "0"},
		"a firewall, resets and a monitor": {dr, func(s *sampledSite) {
			s.silence(rs1, rs2)
			s.connect(client, "CLOSE", rs1, rs2)
			s.connect(scanner, stuck, rs1, rs2)
		}, "0"},
		"a firewall, and a server with only a monitor": {dr, func(s *sampledSite) {
			s.silence(rs1, rs2)
			s.connect(client, done, rs1)
			s.connect(scanner, stuck, rs2)
		}, "0"},
		"nat, forged sources": {nat, func(s *sampledSite) {
			s.silence(rs1, rs2)
			s.admitted = client
			works(s)
			s.connect(scanner, stuck, rs1, rs2)
		}, "0"},
		"nat, masqueraded":                 {nat, func(s *sampledSite) { s.rewrites = true; breaks(s) }, "0"},
		"masqueraded, a client reconnects": {nat, func(s *sampledSite) { masquerades(s); works(s); breaks(s); works(s) }, "0"},
		"masqueraded, a client reconnects to the other server": {nat, func(s *sampledSite) {
			masquerades(s)
			works(s)
			breaks(s)
			s.connect(client, "ESTABLISHED", rs2)
		}, "0"},
		"masqueraded, the servers return to service": {nat, func(s *sampledSite) {
			masquerades(s)
			works(s)
			breaks(s)
			servers := s.servers
			s.servers = nil
			s.rounds(1)
			s.servers = servers
		}, "0"},
		"masqueraded, a monitor resets": {nat, func(s *sampledSite) {
			masquerades(s)
			works(s)
			breaks(s)
			for range 3 {
				s.connect(client, "CLOSE", rs1, rs2)
				s.rounds(1)
				s.wantNow("0")
			}
		}, "0"},
		"masqueraded later, a client reconnects": {nat, func(s *sampledSite) { works(s); masquerades(s); breaks(s); works(s) }, "0"},
		"masqueraded, the stuck entries expire":  {nat, func(s *sampledSite) { masquerades(s); works(s); breaks(s); s.table = nil }, "0"},
		"the newest client is banned": {nat, func(s *sampledSite) {
			s.admitted = other
			s.connect(other, done, rs1, rs2)
			s.rounds(1)
			works(s)
			breaks(s)
		}, "0"},
		"a client is banned, and the other was stuck once": {nat, func(s *sampledSite) {
			s.admitted = other
			for _, from := range []netip.Addr{other, scanner, partner.Next(), partner.Next().Next()} {
				s.connect(from, stuck, rs1)
				s.rounds(2)
			}
			s.table = nil
			s.connect(other, done, rs1, rs2)
			s.rounds(1)
			breaks(s)
		}, "0"},
		"the only client is banned, and gives up": {nat, func(s *sampledSite) { works(s); breaks(s); s.table = nil }, "0"},
		"sloppy, a firewall and scanners": {dr, func(s *sampledSite) {
			s.isSloppy = true
			s.silence(rs1, rs2)
			works(s)
			s.connect(scanner, stuck, rs1, rs2)
		}, "0"},
		"sloppy, a firewall, a pool and one scan": {dr, func(s *sampledSite) {
			s.isSloppy = true
			s.silence(rs1, rs2)
			s.connect(client, "ESTABLISHED", rs1, rs2)
			s.rounds(1)
			s.connect(scanner, stuck, rs1)
			s.rounds(3)
		}, "0"},
		"sloppy, a firewall and a pool that has recovered": {dr, func(s *sampledSite) {
			s.isSloppy = true
			s.connect(client, "ESTABLISHED", rs1, rs2)
			for range 3 {
				breaks(s)
			}
			s.wantNow("all")
			s.table = nil
		}, "0"},
		"synced connections": {dr, func(s *sampledSite) {
			s.silence(rs1, rs2)
			s.connect(client, stuck, rs1)
			s.table[0].Local = false
		}, "0"},

		"a probe passes again": {dr, func(s *sampledSite) { breaks(s); clear(s.silent) }, "0"},
		"a client is served":   {dr, func(s *sampledSite) { breaks(s); s.table = nil; works(s) }, "0"},
		"checks remove them":   {dr, func(s *sampledSite) { breaks(s); s.servers = nil }, "0"},
		"the VIP has moved":    {dr, func(s *sampledSite) { breaks(s); s.isBackup = true }, "0"},
		"another method":       {nat, func(s *sampledSite) { breaks(s); s.table, s.service.ForwardingMethod = nil, dr }, "0"},
	} {
		t.Run(name, func(t *testing.T) {
			s := newSampledSite(t, tt.method)
			tt.story(s)
			s.rounds(3)
			s.wantNow(tt.want)
		})
	}
}

func TestOneFailedProbeIsNoFinding(t *testing.T) {
	t.Parallel()
	s := newSampledSite(t, spec.DirectRouting)
	s.silence(rs1, rs2)
	s.connect(client, "SYN_RECV", rs1)

	if s.rounds(2); s.probes == 0 || s.verdict() != "0" {
		t.Errorf("after %d probes, the failing servers are %s", s.probes, s.verdict())
	}
}

func TestCostDoesNotGrowWithTheTable(t *testing.T) {
	t.Parallel()
	s := newSampledSite(t, spec.DirectRouting)

	for range 5 {
		for range 5000 {
			s.connect(client, "ESTABLISHED", rs1, rs2)
		}
		s.table = append(s.table[len(s.table)/2:], s.table[:len(s.table)/2]...)
		s.rounds(1)
	}
	if s.read != 5*sampleSize || s.probes != 2 {
		t.Errorf("five rounds read %d entries, and made %d probes", s.read, s.probes)
	}
}

func TestOldConnectionsThatEnterTheSampleEndNoFinding(t *testing.T) {
	t.Parallel()
	s := newSampledSite(t, spec.DirectRouting)
	s.connect(client, "FIN_WAIT", rs1, rs2)
	s.connect(client, "SYN_RECV", rs1, rs2)
	for range sampleSize {
		s.connect(client, "FIN_WAIT", rs1, rs2)
	}
	s.rounds(1)

	s.silence(rs1, rs2)
	for range alarmRounds {
		s.table = slices.Delete(s.table, 4, 14) // they expire
		s.rounds(1)
	}
	if s.verdict() != "all" {
		t.Errorf("the failing servers are %s, want all", s.verdict())
	}
}

func TestAReorderedTableHidesNoOutage(t *testing.T) {
	t.Parallel()
	for _, size := range []int{sampleSize * 3 / 2, 8 * sampleSize, 60 * sampleSize} {
		for seed := range uint64(10) {
			s := newSampledSite(t, spec.DirectRouting)
			s.connect(client, "SYN_RECV", rs1, rs2)
			for range size / 2 {
				s.connect(other, "FIN_WAIT", rs1, rs2)
			}
			s.rounds(1)
			s.silence(rs1, rs2)
			s.rounds(alarmRounds)
			s.wantNow("all")

			rand.New(rand.NewPCG(seed, 0)).Shuffle(len(s.table), func(i, j int) { s.table[i], s.table[j] = s.table[j], s.table[i] })
			s.rounds(2)
			s.wantNow("all")
		}
	}
}

func TestOneOfTwoMasqueradedServersFails(t *testing.T) {
	t.Parallel()
	s := newSampledSite(t, spec.NAT)
	s.rewrites = true
	s.silence(rs1, rs2)

	for range 6 {
		s.connect(client, "SYN_RECV", rs1)
		s.connect(client, "FIN_WAIT", rs2)
		s.rounds(1)
	}
	s.wantNow("1")
}
