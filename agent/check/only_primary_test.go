package check

import (
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

func databaseHangs(conn net.Conn) { _, _ = io.Copy(io.Discard, conn) }

func rivalWith(facts spec.CheckFacts) Rival {
	facts.At, facts.Changed = time.Now(), time.Now()
	return Rival{Healthy: facts.Passed, Check: facts}
}

func TestAPrimaryThatTimesOutKeepsItsRoleUnlessAnotherMayHaveIt(t *testing.T) {
	t.Parallel()

	for name, c := range map[string]struct {
		patroni probetest.Handler
		partner Rival
		keeps   bool
	}{
		"replica":                {nil, rivalWith(spec.CheckFacts{Standby: true}), true},
		"stopped server":         {nil, rivalWith(spec.CheckFacts{Stopped: true}), true},
		"partition":              {nil, Rival{Unknown: "it is down"}, false},
		"the partner hangs too":  {nil, rivalWith(spec.CheckFacts{}), false},
		"Patroni has the lock":   {probetest.PatroniLeads, Rival{Unknown: "it is down"}, true},
		"Patroni's lock is past": {probetest.PatroniLeads, rivalWith(spec.CheckFacts{Passed: true}), false},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := patroniHost{database: probetest.ServePrimary, patroni: probetest.PatroniLeads}
			checker := h.run(t, func() {})

			h.set(databaseHangs, c.patroni, c.partner)
			time.Sleep(20500 * time.Millisecond)
			if state := checker.ScriptState("db"); state.Passing != c.keeps || state.Inconclusive != c.keeps {
				t.Errorf("%s: %+v", name, state)
			}

			h.set(databaseHangs, c.patroni, rivalWith(spec.CheckFacts{Passed: true}))
			checker.ReviewLeaders()
			synctest.Wait()
			if checker.ScriptState("db").Passing {
				t.Errorf("%s: it still passes after the prompt of a promoted partner", name)
			}
		})
	}
}

func TestASlowPrimaryRegainsItsRoleWhenTheDoubtEnds(t *testing.T) {
	t.Parallel()

	replica, promoted := rivalWith(spec.CheckFacts{Standby: true}), rivalWith(spec.CheckFacts{Passed: true})
	stopped := rivalWith(spec.CheckFacts{Stopped: true})
	stoppedPrimary := stopped
	stoppedPrimary.WasPrimary = true

	type step struct {
		database probetest.Handler
		partner  Rival
	}
	for name, c := range map[string]struct {
		steps   []step
		regains bool
	}{
		"the replica is back":       {[]step{{databaseHangs, replica}}, true},
		"only its agent is back":    {[]step{{databaseHangs, stopped}}, true},
		"it was promoted":           {[]step{{databaseHangs, promoted}, {databaseHangs, stopped}}, false},
		"it was promoted unseen":    {[]step{{databaseHangs, stoppedPrimary}}, false},
		"the primary has restarted": {[]step{{nil, replica}, {databaseHangs, replica}}, false},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := patroniHost{database: probetest.ServePrimary, patroni: probetest.PatroniLeads}
			checker := h.run(t, func() {})

			h.set(databaseHangs, nil, Rival{Unknown: "it is down"})
			time.Sleep(20500 * time.Millisecond)
			if checker.ScriptState("db").Passing {
				t.Fatalf("%s: it passes in doubt", name)
			}

			for _, s := range c.steps {
				h.set(s.database, nil, s.partner)
				time.Sleep(10 * time.Second)
			}
			if state := checker.ScriptState("db"); state.Passing != c.regains {
				t.Errorf("%s: %+v", name, state)
			}
		})
	}
}

func TestALoginThatIsRejectedEverywhereKeepsOnlyAPrimary(t *testing.T) {
	t.Parallel()

	lockedOut := rivalWith(spec.CheckFacts{Inconclusive: true, Rejected: true})
	for name, c := range map[string]struct {
		role   spec.DatabaseRole
		rivals []Rival
		keeps  bool
	}{
		"primary":           {spec.RolePrimary, []Rival{lockedOut}, true},
		"writable":          {spec.RoleWritable, []Rival{lockedOut}, false},
		"a partner is down": {spec.RolePrimary, []Rival{lockedOut, {Unknown: "it is down"}}, false},
		"a partner is full": {spec.RolePrimary, []Rival{rivalWith(spec.CheckFacts{Inconclusive: true, Full: true})}, false},
	} {
		tracker := &target{id: targetID{script: "db"}, run: &plan{method: &method{}}}
		tracker.run.round.script.MySQL = &spec.DatabaseCheck{Role: c.role}
		tracker.record(newResult(time.Now(), 0, nil))

		r := newResult(time.Now(), 0, probe.InconclusiveError{Reason: io.EOF, Rejected: true, HidesRole: true})
		r.rivals = map[string][]Rival{"db": c.rivals}
		new(Checker).reviewRole(tracker, r)
		tracker.record(r)

		warns := strings.Contains(inconclusiveWarning([]*target{tracker})[0].Message, "would not follow")
		if tracker.keepsRole() != c.keeps || warns != c.keeps {
			t.Errorf("%s: keeps its role: %t, warns: %t", name, tracker.keepsRole(), warns)
		}
	}
}

func TestPromptsDoNotHastenFall(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		h := patroniHost{database: probetest.ServePrimary, patroni: probetest.PatroniLeads}
		checker := h.run(t, func() {})
		h.set(nil, probetest.PatroniLeads, Rival{})

		began := time.Now()
		for checker.ScriptState("db").Passing && time.Since(began) < time.Minute {
			checker.ReviewLeaders()
			time.Sleep(10 * time.Millisecond)
		}
		if took := time.Since(began); took < 1750*time.Millisecond || took > 3*time.Second {
			t.Errorf("three failures took %s", took)
		}
	})
}

func TestALeaderWithoutPatroniYieldsToOneThatAPartnerNames(t *testing.T) {
	t.Parallel()

	// This is a response to both /primary and /cluster.
	leadsAsD1 := probetest.Raw("HTTP/1.0 200 X\r\nContent-Type: application/json\r\n\r\n" +
		`{"state": "running", "role": "primary", "patroni": {"scope": "main"}, "members": [{"name": "d1", "role": "leader"}]}`)

	for name, c := range map[string]struct {
		leader string
		age    time.Duration
		keeps  bool
	}{
		"successor":   {"third", 0, false},
		"itself":      {"d1", 0, true},
		"predecessor": {"third", time.Hour, true},
	} {
		synctest.Test(t, func(t *testing.T) {
			h := patroniHost{database: probetest.ServePrimary, patroni: leadsAsD1}
			checker := h.run(t, func() {})

			named := spec.PatroniLeader{Name: c.leader, Since: time.Now().Add(-c.age)}
			h.set(probetest.ServePrimary, nil, rivalWith(spec.CheckFacts{Standby: true, Leader: named}))
			time.Sleep(time.Second)
			if state := checker.ScriptState("db"); state.Passing != c.keeps {
				t.Errorf("%s: %+v", name, state)
			}
		})
	}
}
