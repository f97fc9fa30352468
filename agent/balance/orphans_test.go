package balance

import (
	"log/slog"
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// expiryHost is a balancer on a kernel with expire_nodest_conn.
type expiryHost struct {
	*Balancer
	t      *testing.T
	table  *ipvs.Fake
	checks *fakeChecks

	isOn, isConfigured bool
	// expired has the servers that have left the table while the sysctl was on, and lifted those that were reordered without it.
	expired, lifted []string
}

func newExpiryHost(t *testing.T) *expiryHost {
	h := &expiryHost{t: t, table: ipvs.NewFake(), checks: &fakeChecks{results: map[string]spec.Health{}}}
	h.table.Refuse(func(op ipvs.Op) error {
		leaves := op.Action == ipvs.DeleteDestination || op.Action == ipvs.LiftDestination
		switch {
		case leaves && h.isOn:
			h.expired = append(h.expired, op.Server.String())
		case op.Action == ipvs.LiftDestination:
			h.lifted = append(h.lifted, op.Server.String())
		}
		return nil
	})
	during := func(isOn bool, write func()) {
		defer func(before bool) { h.isOn = before }(h.isOn)
		h.isOn = isOn
		write()
	}

	c := Standalone(h.table, h.checks, &ledger{}, slog.New(slog.DiscardHandler))
	c.EndsConnections = func() bool { return h.isOn }
	c.MayChangeExpiry = func() bool { return !h.isConfigured }
	c.Expiring = func(remove func()) { during(true, remove) }
	c.Preserving = func(reorder func()) error { during(false, reorder); return nil }
	h.Balancer = New(c)
	return h
}

// check sets the health of some servers, and makes a pass.
func (h *expiryHost) check(health spec.Health, servers ...string) {
	for _, server := range servers {
		h.checks.set(server, health)
	}
	if err := h.Sync(h.t.Context()); err != nil {
		h.t.Fatal(err)
	}
}

func TestFlowsOfAFailedUDPServerExpire(t *testing.T) {
	t.Parallel()
	const collector = "192.0.2.23:80"
	other := ipvs.DestinationKey{Service: tcp("192.0.2.100:80"), Address: netip.MustParseAddrPort(a)}
	hasClients := func(h *expiryHost) { h.table.SetConnections(other, ipvs.Connections{Active: 1}) }
	failsWithClients := func(h *expiryHost) { hasClients(h); h.check(spec.Unhealthy, a) }

	for name, tt := range map[string]struct {
		before, after func(*expiryHost)
		isPlain       bool
		now, later    bool
	}{
		"beside a healthy server":      {before: hasClients, now: true, later: true},
		"beside an idle, removed one":  {before: func(h *expiryHost) { h.check(spec.Unhealthy, a) }, now: true, later: true},
		"beside one that may return":   {before: failsWithClients},
		"together with that one":       {before: func(h *expiryHost) { hasClients(h); h.checks.set(a, spec.Unhealthy) }},
		"that one returns":             {before: failsWithClients, after: func(h *expiryHost) { h.check(spec.Healthy, a) }, later: true},
		"its connections time out":     {before: failsWithClients, after: func(*expiryHost) { time.Sleep(idleTimeout) }, later: true},
		"both return":                  {before: failsWithClients, after: func(h *expiryHost) { h.check(spec.Healthy, a, collector) }},
		"a plain service":              {isPlain: true},
		"the sysctl is configured off": {before: func(h *expiryHost) { h.isConfigured = true }},
		"beside one with persistent clients": {before: func(h *expiryHost) {
			h.table.SetConnections(other, ipvs.Connections{Persistent: 1})
			h.check(spec.Unhealthy, a)
		}},
		"beside another program": {before: func(h *expiryHost) {
			h.table.Edit(func(t ipvs.Table) { t[tcp("10.96.0.1:443")] = ipvs.Service{Options: ipvs.Options{Scheduler: "rr"}} })
			h.check(spec.Healthy)
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			d := with(web(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.OnFailure = spec.Remove })
			syslog := d.VirtualServers["web"]
			syslog.Protocol, syslog.Recommended = spec.UDP, !tt.isPlain
			d.VirtualServers["syslog"] = syslog
			d.RealServers.Put(spec.ServerKey{VirtualServer: "syslog", Address: netip.MustParseAddrPort(collector)}, spec.RealServer{Weight: 1})

			h := newExpiryHost(t)
			h.SetDesired(d)
			h.check(spec.Healthy, a, b, collector)
			if tt.before != nil {
				tt.before(h)
			}

			h.check(spec.Unhealthy, collector)
			now := len(h.expired) > 0
			if tt.after != nil {
				tt.after(h)
			}

			time.Sleep(time.Minute)
			table := h.table.String()
			h.check(spec.Healthy)
			if later := slices.Equal(h.expired, []string{collector}); now != tt.now || later != tt.later || h.table.String() != table {
				t.Errorf("%s: expired at once: %t; in the end: %v, with the table\n%s", name, now, h.expired, h.table)
			}
		})
	}
}

func TestReorderKeepsConnectionsDespiteADerivedExpiry(t *testing.T) {
	t.Parallel()
	for isConfigured, want := range map[bool][]string{false: {b}, true: nil} {
		h := newExpiryHost(t)
		h.isOn, h.isConfigured = true, isConfigured
		h.SetDesired(with(web(weights{a: 1, b: 1}), func(v *spec.VirtualServer) { v.Scheduler = "mh" }))
		h.check(spec.Healthy, b)
		h.check(spec.Healthy, a)

		if len(h.expired) > 0 || !slices.Equal(h.lifted, want) || !h.isOn {
			t.Errorf("configured: %t: expired %v and reordered %v", isConfigured, h.expired, h.lifted)
		}
	}
}
