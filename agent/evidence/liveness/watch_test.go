package liveness

import (
	"context"
	"iter"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/unanswered"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
)

// site has one real server, whose behavior is a set of words:
//
//   - "dead" is silent, and "closed" refuses everything.
//   - "novip" ignores the VIP, and "onlyvip" refuses its own address.
//   - "off" does not reply to ARP, "noping" ignores echo requests, and "limited" fails the test if it gets a SYN.
//   - "serving" completes handshakes with new clients, and "stuck" has clients that get no response.
type site struct {
	t       *testing.T
	mu      sync.Mutex
	words   string
	clients uint16
	probes  atomic.Int64
}

func (s *site) has(word string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Contains(s.words, word)
}

func (s *site) Probe(ctx context.Context, server netip.Addr, path spec.VIPPath) error {
	isOwn, isHandshake := path.VIP == server, path.Port != 0
	s.probes.Add(1)

	switch {
	case s.has("limited") && isHandshake:
		s.t.Error("the server gets a SYN")
	case s.has("off"):
		return syscall.EHOSTUNREACH
	case s.has("dead"), s.has("novip") && !isOwn, s.has("noping") && !isHandshake:
		<-ctx.Done()
		return spec.VIPError{Path: path}
	case isHandshake && (s.has("closed") || s.has("onlyvip") && isOwn):
		return spec.VIPError{Path: path, Refused: true}
	}
	return nil
}

func (s *site) Server(context.Context, probe.ServerCheck) error {
	if s.has("closed") || s.has("onlyvip") {
		return syscall.ECONNREFUSED
	}
	return nil
}

func (s *site) table() iter.Seq[conntable.Entry] {
	return func(yield func(conntable.Entry) bool) {
		if s.has("serving") {
			s.clients++
			yield(conntable.Entry{
				Protocol: "TCP", State: "ESTABLISHED", Server: st.Address(1),
				Client: netip.AddrPortFrom(st.VIP(7), s.clients), Virtual: netip.AddrPortFrom(st.VIP(100), 80),
			})
		}
	}
}

func (s *site) findings() map[string]unanswered.Finding {
	if !s.has("stuck") {
		return nil
	}
	return map[string]unanswered.Finding{"web": {Servers: map[netip.AddrPort]spec.Warning{st.Address(1): {}}}}
}

func (s *site) start(t *testing.T, d spec.Desired, ledger Ledger) (_ *Watch, stop func()) {
	t.Helper()
	w := New(Config{
		Running: func() spec.Desired { return d }, VIPs: s, Datagrams: s, Table: s.table, Findings: s.findings, Ledger: ledger,
		Directors: func() map[netip.Addr]bool { return nil }, IsSloppy: func() bool { return false },
		Changed: func(...string) {}, Log: slog.New(slog.DiscardHandler),
	})

	ctx, cancel := context.WithCancel(t.Context())
	var running sync.WaitGroup
	running.Go(func() { _ = w.Run(ctx) })
	return w, func() { cancel(); running.Wait() }
}

func TestWatch(t *testing.T) {
	t.Parallel()
	const refusal, silence, lostVIP = "connection refused", "no response on port 80", "no response on the VIP 192.0.2.100"
	const checked, nat, udp = "checked", `"forwarding_method":"nat"`, `"protocol":"udp"`

	for name, tt := range map[string]struct {
		option string
		// Each step is "restart", or the words of the site, a duration, and why the server is then out.
		steps []string
	}{
		"it dies and returns":          {"", []string{"|5s|", "dead|4s|", "dead|4s|" + silence, "|3s|"}},
		"its port closes":              {nat, []string{"|5s|", "closed|8s|" + refusal}},
		"short failures":               {"", []string{"|5s|", "dead|4s|", "|2s|", "dead|4s|"}},
		"it loses the VIP":             {checked, []string{"|5s|", "novip|8s|" + lostVIP, "dead|8s|" + lostVIP, "|3s|"}},
		"its check judges the rest":    {checked, []string{"|5s|", "dead|30s|", "closed|30s|"}},
		"it admits only clients":       {"", []string{"dead|1m|"}},
		"only on the VIP":              {"", []string{"novip|1m|", "dead|8s|" + silence, "novip|4s|"}},
		"it binds only the VIP":        {"", []string{"|5s|", "onlyvip|30s|"}},
		"a new firewall":               {"", []string{"|5s|", "dead serving|10s|", "dead|1m|", "|3s|", "dead|8s|" + silence}},
		"a firewall while it is idle":  {"", []string{"|5s|", "dead|4m|" + silence, "dead serving|2m|", "dead|10m|"}},
		"a closed port is not retried": {"", []string{"|5s|", "closed|8s|" + refusal, "closed serving|10m|" + refusal}},
		"it limits connections":        {checked, []string{"limited|1m|", "limited novip|1m|" + lostVIP, "limited|3s|"}},
		"it ignores pings":             {checked, []string{"noping novip|1m|", "noping novip stuck|12s|" + lostVIP + ":80", "noping|3s|"}},
		"UDP on the VIP is away":       {udp, []string{"onlyvip|5s|", "dead|8s|no response to ping", "onlyvip|5s|", "onlyvip|1m|"}},
		"the same without pings":       {udp, []string{"noping onlyvip|5s|", "dead|20s|", "noping onlyvip|1m|"}},
		"a late client":                {"", []string{"|5s|", "dead serving|4s|", "dead|8s|" + silence}},
		"dead from the start":          {"", []string{"dead|10s|", "dead stuck|8s|" + silence, "dead|4m|" + silence, "dead|2m|"}},
		"clients fail, the probe not":  {nat, []string{"stuck|1m|"}},
		"a restart keeps it out":       {"", []string{"|5s|", "dead|8s|" + silence, "restart", "off|0s|" + silence, "off|10m|" + silence, "|3s|"}},
		"and forgets it once it works": {"", []string{"|5s|", "dead|8s|" + silence, "|3s|", "restart", "dead|1m|"}},
		"UDP stops":                    {udp, []string{"|5s|", "closed|8s|" + refusal, "|3s|"}},
		"UDP is switched off":          {udp, []string{"|5s|", "dead|8s|no response to ping"}},
		"and stays off":                {udp, []string{"|5s|", "dead|8s|no response to ping", "off|20m|no response to ping", "dead|1m|no response to ping"}},
		"UDP behind a new firewall":    {udp, []string{"|5s|", "noping|4m|no response to ping", "noping|2m|", "noping|7m|", "noping closed|8s|" + refusal}},
		"UDP binds only the VIP":       {udp, []string{"onlyvip|1m|"}},
		"a fence":                      {`"on_failure":"remove","drain_timeout":"0s"`, []string{"|5s|", "dead|1m|"}},
		"not recommended":              {`"recommended":false`, []string{"|5s|", "dead|1m|"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			service := st.Service(`"recommended":true`)
			if tt.option != checked {
				service = st.Service(`"recommended":true`, tt.option)
				service.HealthCheck = nil
			}
			d := st.With(spec.Desired{}, spec.Change{Kind: spec.KindVirtualServer, Key: "web", Value: service}, st.Server(1))

			synctest.Test(t, func(t *testing.T) { follow(t, d, tt.steps) })
		})
	}
}

func TestLargeDirectorProbes250ServersASecond(t *testing.T) {
	t.Parallel()
	const servers = 2000
	d := st.With(spec.Desired{}, spec.Change{Kind: spec.KindVirtualServer, Key: "web", Value: st.Service(`"recommended":true`)})
	d.RealServers = spec.Servers[spec.RealServer]{}
	for i := range servers {
		address := netip.AddrPortFrom(netip.AddrFrom4([4]byte{10, 0, byte(i / 250), byte(1 + i%250)}), 80)
		d.RealServers.Put(spec.ServerKey{VirtualServer: "web", Address: address}, spec.RealServer{Weight: 1})
	}

	synctest.Test(t, func(t *testing.T) {
		s := &site{t: t}
		_, stop := s.start(t, d, store.LedgerOf[Record](store.InMemory(), "liveness"))
		defer stop()

		if time.Sleep(39 * time.Second); s.probes.Load() != 5*servers {
			t.Errorf("%d probes in 39 s, want a round every 8 s", s.probes.Load())
		}
	})
}

func follow(t *testing.T, d spec.Desired, steps []string) {
	t.Helper()
	s, ledger := &site{t: t}, store.LedgerOf[Record](store.InMemory(), "liveness")
	var w *Watch
	stop := func() {}
	defer func() { stop() }()

	for i, step := range steps {
		if step == "restart" {
			stop()
			w = nil
			continue
		}

		parts := strings.Split(step, "|")
		s.mu.Lock()
		s.words = parts[0]
		s.mu.Unlock()
		if w == nil {
			w, stop = s.start(t, d, ledger)
		}

		duration, _ := time.ParseDuration(parts[1])
		time.Sleep(duration + time.Millisecond)
		if got := w.Unresponsive("web")[st.Address(1)]; got != parts[2] {
			t.Fatalf("step %d, %s: the server is out for %q", i, step, got)
		}
	}
}
