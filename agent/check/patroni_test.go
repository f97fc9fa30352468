package check

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
)

// portHandler handles a connection. A nil one refuses it.
type portHandler func(net.Conn)

func patroniResponds(status int, state, role string, paused bool) portHandler {
	return raw(fmt.Sprintf("HTTP/1.0 %d X\r\nContent-Type: application/json\r\n\r\n"+
		`{"state": %q, "role": %q, "pause": %t, "database_system_identifier": "7", "patroni": {"scope": "main"}}`, status, state, role, paused))
}

var (
	patroniLeads    = patroniResponds(200, "running", "primary", false)
	patroniPaused   = patroniResponds(200, "running", "primary", true)
	patroniPromotes = patroniResponds(200, "running", "replica", false)
	patroniFollows  = patroniResponds(503, "running", "replica", false)
	patroniLockless = patroniResponds(503, "running", "master", false)
	patroniDemotes  = patroniResponds(503, "stopped", "demoted", false)
	notPatroni      = raw("HTTP/1.0 503 X\r\nContent-Type: application/json\r\n\r\n" + `{"state": "running", "role": "replica"}`)
)

func patroniHangs(conn net.Conn) {
	_, _ = http.ReadRequest(bufio.NewReader(conn))
	_, _ = conn.Read(make([]byte, 1))
}

func servePrimary(conn net.Conn) { _ = backend.Database{}.ServePostgreSQL(conn) }
func serveReplica(conn net.Conn) { _ = backend.Database{Replica: true}.ServePostgreSQL(conn) }

// patroniHost has PostgreSQL on loopback, Patroni only on its own address, and one partner.
type patroniHost struct {
	mu                sync.Mutex
	database, patroni portHandler
	partner           Rival
	endpoints         []string
	dcs               dcsState
}

func (h *patroniHost) set(database, patroni portHandler, partner Rival) {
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
	dcs := h.dcs
	handle := map[string]portHandler{"127.0.0.1:5432": h.database, "192.0.2.11:8008": h.patroni}[address]
	h.mu.Unlock()

	if member := slices.Index(h.endpoints, address); member >= 0 {
		return dcs.dial(ctx, member)
	}
	if handle == nil {
		return nil, syscall.ECONNREFUSED
	}

	client, server := net.Pipe()
	go func() {
		handle(server)
		_ = server.Close()
	}()
	return client, nil
}

func (h *patroniHost) network() Network {
	return Network{Dial: h.dial, Listeners: func(uint16) ([]netip.Addr, error) { return []netip.Addr{netip.MustParseAddr("192.0.2.11")}, nil }}
}

func checkWithPatroni(password spec.Secret) *spec.DatabaseCheck {
	return &spec.DatabaseCheck{Port: new(5432), User: "monitor", Password: password, Role: spec.RolePrimary, Patroni: new(spec.DefaultPatroniCheck())}
}

// run starts a script with the module's timing, and returns between two of its rounds. It needs a synctest bubble.
func (h *patroniHost) run(t *testing.T, elected func()) *Checker {
	t.Helper()
	script := spec.DefaultCheckScript()
	script.Timeout, script.Fall, script.PostgreSQL = script.Interval, 3, checkWithPatroni("secret")
	script.PostgreSQL.Patroni.DCSEndpoints = h.endpoints

	c := New(Config{Prober: h.network(), Rivals: h.rivals, Alone: h.alone, Elected: elected, Jitter: evenly})
	c.Set(spec.Desired{CheckScripts: map[string]spec.CheckScript{"db": script}})
	var running sync.WaitGroup
	running.Go(func() { _ = c.Run(t.Context()) })
	t.Cleanup(running.Wait)

	time.Sleep(2250 * time.Millisecond)
	return c
}

func TestPatroniAndItsDatabaseDecideTogether(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		database, patroni portHandler
		password          spec.Secret
		want              string
	}{
		"leader":                    {servePrimary, patroniLeads, "secret", "passes"},
		"leader before promotion":   {serveReplica, patroniPromotes, "secret", "warns"},
		"leader without a database": {nil, patroniLeads, "secret", "stopped"},
		"leader, wrong password":    {servePrimary, patroniLeads, "stale", "inconclusive"},
		"replica":                   {serveReplica, patroniFollows, "secret", "standby"},
		"replica, wrong password":   {serveReplica, patroniFollows, "stale", "inconclusive"},
		"no lock":                   {servePrimary, patroniLockless, "secret", "fails"},
		"no lock, wrong password":   {servePrimary, patroniLockless, "stale", "fails"},
		"primary without Patroni":   {servePrimary, nil, "secret", "inconclusive"},
		"replica without Patroni":   {serveReplica, nil, "secret", "stopped"},
		"another program's port":    {serveReplica, notPatroni, "secret", "stopped"},
	} {
		h := patroniHost{database: c.database, patroni: c.patroni}
		if got := outcomeOf(t, h.network(), ServerCheck{Server: key("127.0.0.1:5432"), PostgreSQL: checkWithPatroni(c.password)}); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestPlainHTTPCheckRecognizesPatroniReplica(t *testing.T) {
	t.Parallel()
	for i, c := range []struct {
		patroni    portHandler
		path, want string
	}{
		{patroniLeads, "/primary", "passes"},
		{patroniFollows, "/primary", "standby"},
		{patroniFollows, "/replica?lag=1MB", "fails"},
		{patroniResponds(503, "stopped", "replica", false), "/primary", "fails"},
		{patroniLockless, "/primary", "fails"},
		{notPatroni, "/primary", "fails"},
	} {
		h, check := patroniHost{patroni: c.patroni}, spec.DefaultHTTPCheck()
		check.Path = c.path
		if got := outcomeOf(t, h.network(), ServerCheck{Server: key("192.0.2.11:8008"), HTTP: &check}); got != c.want {
			t.Errorf("case %d: %s, want %s", i, got, c.want)
		}
	}
}

func TestNewPatroniLeaderPassesBetweenRounds(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := patroniHost{database: serveReplica, patroni: patroniFollows}
		prompts := make(chan struct{}, 10)
		c := h.run(t, func() { prompts <- struct{}{} })

		h.set(serveReplica, patroniPromotes, Rival{})
		time.Sleep(minPatroniGap)
		if state := c.ScriptState("db"); !state.Passing || len(prompts) != 1 {
			t.Errorf("%+v with %d prompts, want a pass with one", state, len(prompts))
		}
	})
}

func TestRestartedLeaderPassesBeforePatroniReportsItRunning(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := patroniHost{patroni: patroniResponds(200, "starting", "replica", false)}
		c := h.run(t, nil)

		h.set(serveReplica, raw("HTTP/1.0 200 OK\r\nContent-Type: application/json\r\n\r\n"+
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
		before, database, patroni portHandler
		partner                   Rival
		after                     time.Duration
		keeps                     bool
	}{
		"Patroni stops":               {patroniLeads, servePrimary, nil, standby, 9 * time.Second, true},
		"Patroni hangs":               {patroniLeads, servePrimary, patroniHangs, standby, 9 * time.Second, true},
		"a partner is elected":        {patroniLeads, servePrimary, nil, elected, time.Millisecond, false},
		"a partner may be elected":    {patroniLeads, servePrimary, nil, unreachable, 3 * time.Second, false},
		"a partner is down in pause":  {patroniPaused, servePrimary, nil, unreachable, 9 * time.Second, true},
		"a manual failover in pause":  {patroniPaused, servePrimary, nil, elected, time.Millisecond, false},
		"switchover":                  {patroniLeads, nil, patroniDemotes, unreachable, time.Millisecond, false},
		"Patroni has just restarted":  {patroniLeads, servePrimary, patroniLockless, standby, time.Second, true},
		"the lock stays lost":         {patroniLeads, servePrimary, patroniLockless, standby, 3 * time.Second, false},
		"PostgreSQL restarts quickly": {patroniLeads, nil, patroniLeads, standby, time.Second, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := patroniHost{database: servePrimary, patroni: c.before}
			checker := h.run(t, nil)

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
		h := patroniHost{database: servePrimary, patroni: patroniPaused}
		checker := h.run(t, nil)

		h.set(servePrimary, nil, Rival{})
		time.Sleep(5 * time.Second)
		if state, warnings := checker.ScriptState("db"), checker.ScriptWarnings(); !state.Passing || state.Inconclusive || len(warnings) != 1 {
			t.Errorf("%+v with %v, want a pass with a warning", state, warnings)
		}
	})
}
