package balance

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func poolServer(i int) string { return fmt.Sprintf("192.0.2.%d:80", 21+i) }

// poolOf returns a service with a server of weight 2 for each letter: p is primary, b backup, d drained, and z has weight 0.
func poolOf(roles string, options ...func(*spec.VirtualServer)) spec.Desired {
	d := web(weights{})
	for _, option := range options {
		d = with(d, option)
	}
	d.Drains = spec.Servers[spec.Drain]{}
	for i, role := range roles {
		v := spec.RealServer{Weight: 2, Backup: role == 'b'}
		switch role {
		case 'z':
			v.Weight = 0
		case 'd':
			d.Drains.Put(server(poolServer(i)), spec.Drain{Since: time.Now()})
		}
		d.RealServers.Put(server(poolServer(i)), v)
	}
	return d
}

func failOpenBelow(percent int) func(*spec.VirtualServer) {
	return func(v *spec.VirtualServer) { v.FailOpen = &spec.FailOpen{BelowPercent: percent} }
}

// setResults sets the check result of each server: + passes, - fails, ~ has never passed, ? is not checked yet.
func (d *director) setResults(results string) {
	health := map[rune]spec.Health{'+': spec.Healthy, '-': spec.Unhealthy, '~': spec.SuspectedUnhealthy}
	for i, result := range results {
		d.checks.set(poolServer(i), health[result])
	}
}

// describePool returns the table weights of n servers, with a dot for an absent one, and then the service's state.
func (d *director) describePool(n int) string {
	synctest.Wait()
	table, _, err := d.table.Read(d.t.Context())
	if err != nil {
		d.t.Fatal(err)
	}
	var text strings.Builder
	for i := range n {
		if destination, in := table[tcp("192.0.2.100:80")].Destinations[netip.MustParseAddrPort(poolServer(i))]; in {
			fmt.Fprint(&text, destination.Weight)
		} else {
			text.WriteByte('.')
		}
	}
	status, _ := d.ServiceStatus("web")
	if up, _ := d.Service("web"); up != (status.State == spec.ServiceUp) {
		d.t.Errorf("trackers see up = %t, but the state is %s", up, status.State)
	}
	text.WriteString(" " + status.State)
	flags := []bool{status.BackupsActive, status.FailingOpen, d.LastResort("web"), status.SorryServer}
	for i, word := range []string{"backups", "open", "last", "sorry"} {
		if flags[i] {
			text.WriteString(" " + word)
		}
	}
	return text.String()
}

func TestPool_ChoosesTheServersThatGetTraffic(t *testing.T) {
	t.Parallel()
	quorum := func(q spec.Quorum) func(*spec.VirtualServer) {
		return func(v *spec.VirtualServer) { v.Quorum = q }
	}
	remove := func(v *spec.VirtualServer) { v.OnFailure, v.DrainTimeout = spec.Remove, spec.DefaultDrainTimeout }
	slow := func(v *spec.VirtualServer) { v.SlowStart = spec.Duration(time.Hour) }
	for name, test := range map[string]struct {
		desired spec.Desired
		// steps are "restart", or the input of setResults and the expected output of describePool.
		steps []string
	}{
		"open when none passes":         {poolOf("pp", failOpenBelow(0)), []string{"++ 22 up", "+- 20 up", "-- 22 up open last", "-+ 02 up"}},
		"open below a share":            {poolOf("pppp", failOpenBelow(50)), []string{"++-- 22.. up", "+--- 2222 up open", "++-- 2200 up"}},
		"open restores removed servers": {poolOf("pp", failOpenBelow(0), remove), []string{"+- 2. up", "-- 22 up open last", "+- 2. up"}},
		"open ignores idle servers":     {poolOf("pdz", failOpenBelow(50)), []string{"+++ 200 up", "+-- 200 up", "-++ 200 up open last", "--- 200 up open last"}},
		"open needs a server":           {poolOf("dz", failOpenBelow(0), sorry(spec.Quorum{Weight: 1})), []string{"-- .. down sorry"}},
		"open after a reboot":           {poolOf("pp", failOpenBelow(0)), []string{"?? .. down", "~? .. down", "~~ 22 up open last"}},
		"open across a restart": {poolOf("pp", failOpenBelow(0)),
			[]string{"-- 22 up open last", "restart", "?? 22 up", "~~ 22 up open last", "-~ 22 up open last"}},
		"open precedes the sorry server": {poolOf("ppp", failOpenBelow(50), sorry(spec.Quorum{Weight: 6})), []string{"+++ 222 up", "++- 000 down sorry", "+-- 222 up open last"}},
		"open cannot reach the quorum":   {poolOf("pd", failOpenBelow(0), sorry(spec.Quorum{Weight: 4})), []string{"-- .. down sorry"}},
		"no slow start after open":       {poolOf("pp", failOpenBelow(100), slow), []string{"-- 22 up open last", "+- 22 up open"}},

		"backups take over and yield":     {poolOf("pbb"), []string{"++- 20. up", "-+- 02. up backups", "--- 00. down", "+++ 200 up"}},
		"backups wait for first checks":   {poolOf("pb"), []string{"?+ .0 down", "~+ .2 up backups"}},
		"backups replace drained servers": {poolOf("db"), []string{"++ 02 up backups"}},
		"idle backups follow on_failure":  {poolOf("pb", remove), []string{"++ 2. up", "-+ .2 up backups", "++ 2. up"}},
		"backups have hysteresis across restarts": {poolOf("pppb", quorum(spec.Quorum{Weight: 4, Hysteresis: 1})), []string{
			"++++ 2220 up", "++-+ 2200 up", "restart", "???? 2200 up", "+--+ 2002 up backups", "++-+ 2202 up backups",
			"restart", "???? 2202 up backups", "++++ 2220 up"}},
		"backups precede the sorry server": {poolOf("ppb", sorry(spec.Quorum{Weight: 4})), []string{"+-+ 2.2 up backups", "--+ 0.0 down sorry"}},
		"backups precede open":             {poolOf("pb", failOpenBelow(0)), []string{"-? .. down", "-+ .2 up backups", "-- 20 up open last", "-+ 02 up backups"}},
		"too few backups":                  {poolOf("ppb", failOpenBelow(0), quorum(spec.Quorum{Weight: 4})), []string{"--+ 222 up backups open last"}},
		"backups open without primaries":   {poolOf("db", failOpenBelow(0)), []string{"+- 02 up backups open last"}},
	} {
		t.Run(name, func(t *testing.T) {
			onDirector(t, drift.Repair, func(t *testing.T, d *director) {
				for i, step := range test.steps {
					if step == "restart" {
						d.restart(drift.Repair)
						continue
					}
					results, want, _ := strings.Cut(step, " ")
					d.setResults(results)
					d.Set(test.desired)
					if got := d.describePool(len(results)); got != want {
						t.Fatalf("step %d, results %s: got %q, want %q", i, results, got, want)
					}
				}
			})
		})
	}
}

func TestFailOpen_IgnoresAddedServersUntilTheyPass(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		step := func(roles, results, want string) {
			t.Helper()
			d.setResults(results)
			d.Set(poolOf(roles, failOpenBelow(50)))
			if got := d.describePool(len(roles)); got != want {
				t.Fatalf("%s with results %s: got %q, want %q", roles, results, got, want)
			}
		}
		step("pp", "++", "22 up")
		step("ppppp", "++~~~", "22... up")
		d.restart(drift.Repair)
		step("ppppp", "??~~~", "22... up")
		step("ppppp", "++---", "22... up")
		step("ppppp", "-----", "22... up open last")
		step("ppppp", "--+--", "222.. up open")
		step("dddpp", "-----", "00022 up open last")
		step("ppppp", "+++--", "22200 up")
	})
}

func TestPool_ReportsFallbacks(t *testing.T) {
	onDirector(t, drift.Repair, func(t *testing.T, d *director) {
		var revision uint64
		for _, step := range []struct {
			results, events string
			warning         spec.WarningCode
			liveWeight      int
		}{
			{"++", "", "", 2},
			{"-+", "backups_begun virtual server web", spec.WarningBackupsActive, 2},
			{"--", "backups_ended virtual server web\nfail_open_begun virtual server web", spec.WarningFailingOpen, 0},
			{"+-", "fail_open_ended virtual server web", "", 2},
		} {
			d.setResults(step.results)
			d.Set(poolOf("pb", failOpenBelow(0)))
			var events string
			if events, revision = d.happened(revision); !strings.HasSuffix(events, step.events) {
				t.Errorf("%s: the events are\n%s\nwant them to end with\n%s", step.results, events, step.events)
			}
			status, _ := d.ServiceStatus("web")
			var codes spec.WarningCode
			for _, w := range status.WarningDetails {
				codes += w.Code
			}
			if codes != step.warning || status.LiveWeight != step.liveWeight {
				t.Errorf("%s: warnings %q and live weight %d, want %q and %d", step.results, codes, status.LiveWeight, step.warning, step.liveWeight)
			}
		}
	})
}
