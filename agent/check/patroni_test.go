package check

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

func patroniHangs(conn net.Conn) {
	_, _ = http.ReadRequest(bufio.NewReader(conn))
	_, _ = conn.Read(make([]byte, 1))
}

// patroniHost has PostgreSQL on loopback, Patroni only on its own address, and one partner.
type patroniHost struct {
	mu                sync.Mutex
	database, patroni probetest.Handler
	partner           Rival
	endpoints         []string
	dcs               dcsState
}

func (h *patroniHost) set(database, patroni probetest.Handler, partner Rival) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.database, h.patroni, h.partner = database, patroni, partner
}

func (h *patroniHost) rivals(ctx context.Context, _ string) []Rival {
	h.mu.Lock()
	defer h.mu.Unlock()
	if ctx.Err() != nil {
		return []Rival{{Unknown: "no time is left"}}
	}
	return []Rival{h.partner}
}

func (h *patroniHost) alone(ctx context.Context) bool {
	return h.rivals(ctx, "")[0].Unknown != ""
}

func (h *patroniHost) dial(_ *net.Dialer, ctx context.Context, _, address string) (net.Conn, error) { //nolint:revive // the signature of Network.Dial
	h.mu.Lock()
	dcs, database, patroni := h.dcs, h.database, h.patroni
	h.mu.Unlock()

	if member := slices.Index(h.endpoints, address); member >= 0 {
		return dcs.dial(ctx, member)
	}
	return probetest.ConnectPatroniHost(address, database, patroni)
}

// run starts a script with the module's timing, and returns between two of its rounds. It needs a synctest bubble.
func (h *patroniHost) run(t *testing.T, elected func()) *Checker {
	t.Helper()
	script := spec.DefaultCheckScript()
	script.Timeout, script.Fall, script.PostgreSQL = script.Interval, 3, probetest.CheckWithPatroni("secret")
	script.PostgreSQL.Patroni.DCSEndpoints = h.endpoints

	network := probe.Network{Dial: h.dial, Listeners: probetest.PatroniListeners}
	c := newChecker(network, func(config *Config) {
		config.Rivals = h.rivals
		config.Alone = h.alone
		config.Elected = elected
		config.Jitter = evenly
	})
	c.Set(spec.Desired{CheckScripts: map[string]spec.CheckScript{"db": script}})
	var running sync.WaitGroup
	running.Go(func() { _ = c.Run(t.Context()) })
	t.Cleanup(running.Wait)

	time.Sleep(2250 * time.Millisecond)
	return c
}

func TestNewPatroniLeaderPassesBetweenRounds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := patroniHost{database: probetest.ServeReplica, patroni: probetest.PatroniFollows}
		prompts := make(chan struct{}, 10)
		c := h.run(t, func() { prompts <- struct{}{} })

		h.set(probetest.ServeReplica, probetest.PatroniPromotes, Rival{})
		time.Sleep(minPatroniGap)
		if state := c.ScriptState("db"); !state.Passing || len(prompts) != 1 {
			t.Errorf("%+v with %d prompts, want a pass with one", state, len(prompts))
		}
	})
}

func TestRestartedLeaderPassesBeforePatroniReportsItRunning(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := patroniHost{patroni: probetest.PatroniResponds(200, "starting", "replica", false)}
		c := h.run(t, func() {})

		h.set(probetest.ServeReplica, probetest.Raw("HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n"+
			`{"state": "starting", "postmaster_start_time": "2000-01-01", "patroni": {"scope": "main"}}`), Rival{})
		time.Sleep(minPatroniGap)
		if state := c.ScriptState("db"); !state.Passing {
			t.Errorf("%+v, want a pass", state)
		}
	})
}

func TestWhenPatroniLeaderKeepsItsRole(t *testing.T) {
	t.Parallel()
	now := time.Now()
	standby, unreachable := Rival{Check: spec.CheckFacts{At: now, Standby: true}}, Rival{Unknown: "it is down"}
	elected := Rival{Healthy: true, Check: spec.CheckFacts{At: now, Changed: now, Passed: true}}

	for name, c := range map[string]struct {
		before, database, patroni probetest.Handler
		partner                   Rival
		after                     time.Duration
		keeps                     bool
	}{
		"Patroni stops":               {probetest.PatroniLeads, probetest.ServePrimary, nil, standby, 9 * time.Second, true},
		"Patroni hangs":               {probetest.PatroniLeads, probetest.ServePrimary, patroniHangs, standby, 9 * time.Second, true},
		"a partner is elected":        {probetest.PatroniLeads, probetest.ServePrimary, nil, elected, time.Millisecond, false},
		"a partner may be elected":    {probetest.PatroniLeads, probetest.ServePrimary, nil, unreachable, 3 * time.Second, false},
		"a partner is down in pause":  {probetest.PatroniPaused, probetest.ServePrimary, nil, unreachable, 9 * time.Second, true},
		"a manual failover in pause":  {probetest.PatroniPaused, probetest.ServePrimary, nil, elected, time.Millisecond, false},
		"switchover":                  {probetest.PatroniLeads, nil, probetest.PatroniDemotes, unreachable, time.Millisecond, false},
		"Patroni has just restarted":  {probetest.PatroniLeads, probetest.ServePrimary, probetest.PatroniLockless, standby, time.Second, true},
		"the lock stays lost":         {probetest.PatroniLeads, probetest.ServePrimary, probetest.PatroniLockless, standby, 3 * time.Second, false},
		"PostgreSQL restarts quickly": {probetest.PatroniLeads, nil, probetest.PatroniLeads, standby, time.Second, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := patroniHost{database: probetest.ServePrimary, patroni: c.before}
			checker := h.run(t, func() {})

			h.set(c.database, c.patroni, c.partner)
			checker.ReviewLeaders()
			time.Sleep(c.after)
			if state := checker.ScriptState("db"); state.Passing != c.keeps {
				t.Errorf("%s: %+v after %s", name, state, c.after)
			}
		})
	}
}

func TestPrimaryWithoutPatroniIsKnownToServe(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := patroniHost{database: probetest.ServePrimary, patroni: probetest.PatroniPaused}
		checker := h.run(t, func() {})

		h.set(probetest.ServePrimary, nil, Rival{})
		time.Sleep(5 * time.Second)
		if state, warnings := checker.ScriptState("db"), checker.ScriptWarnings(); !state.Passing || state.Inconclusive || len(warnings) != 1 {
			t.Errorf("%+v with %v, want a pass with a warning", state, warnings)
		}
	})
}
