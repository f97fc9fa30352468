package sim

import (
	"cmp"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The matrices have the holder of the VIP after a move. At first that is d1. A row is the condition of d2, which is the preferred
// backup, and a column is what happens then. The values follow from "Where a VIP belongs" in docs/guides/guarantee.md.
//
// After "reboot" and "poweroff" the agent of d1 still runs, so d1 means that it does not drain. "stop" is the rest of a shutdown.
// A dash means that the move would change the backup's condition, or that the service has no such move. The other marks are:
//
//	d3*  d2 may have the VIP first, because a failing holder takes the first backup that responds and does better.
//	any  d2 or d3, because both may rescue the VIP and no rule moves it on.
//	d1!  A known gap: the VIP belongs there, but d2 gets it.
//
// The known gaps have these causes:
//
//   - A holder without real servers does not yield to a director that fails a tracker.
//   - A backup that a failover has skipped for its failing script preempts the successor.
const (
	matrixOfTwo = `
                 failover  raise  lower  apply  tracker  outage  network  reboot  poweroff  fault  stop  crash
fit              d2        d2     d2     d2     d2       d2      d2       d2      d2        d2     d2    d2
stale            d1        -      -      -      d2       d2      d2       d2      d2        d2     d2    d2
failing-script   d1        d2     d2     d2     d2       d2      d2       d2      d2        d2     d2    d2
service-down     d1        d1     d1     d1     d1       d1      d1       d1      d1        d2     d2    d2
no-router        d1        d1     d1     d1     d1       d2      d1       d1      d1        d2     d2    d2
held             d1        -      -      d1     d1       d1      d1       d1      d1        none   none  none
in-fault         d1        d1     d1     d1     d1       d1      d1       d1      d1        none   none  none
failed-over      d2        d1     d1     d1     d2       d2      d2       d2      d2        d2     d2    d2
draining         d1        d1     d1     d1     d1       d2      d2       d1      d1        d2     d2    d2
shutting-down    d1        d1     d1     d1     d1       d1      d1       d1      d1        d2     d2    d2
off              d1        d1     d1     d1     d1       d1      d1       d1      d1        none   none  none
fit-balancer     d2        d2     d2     d2     d2       d2      d2       d2      d2        d2     d2    d2
no-real-server   d1        d1     d1     d1     d1!      d1      d1       d1      d1        d2     d2    d2
fit-database     d2        d2     d2     d2     d2       d2      d2       d2      d2        d2     d2    d2
lagging          d1        d1     d1     d1     d2       d2      d2       d1      d1        d2     d2    d2
not-replicating  d1        d1     d1     d1     d2       d2      d2       d1      d1        d2     d2    d2
second-primary   d1        d1     d1     d1     d1       -       d1       d1      d1        none   none  none`

	// d3 is fit, but has the lowest priority.
	matrixOfThree = `
                 failover  raise  lower  apply  tracker  outage  network  reboot  poweroff  fault  stop  crash
fit              d2        d2     d2     d2     d2       d2      d2       d2      d2        d2     d2    d2
stale            d3        -      -      -      d3       d3*     d3*      d3      d3        d3     d3    d3
failing-script   d3!       d2     d2     d2     d2       d2      d2       d2      d2        d2     d2    d2
service-down     d3        d3     d3     d3     d3       d3      d3       d3      d3        d3     d3    d3
no-router        d3        d3     d3     d3     d3       d3*     d3       d3      d3        d3     d3    d3
held             d3        -      -      d3     d3       d3      d3       d3      d3        d3     d3    d3
in-fault         d3        d3     d3     d3     d3       d3      d3       d3      d3        d3     d3    d3
failed-over      d3        d3     d3     d3     d3       any     any      d3      d3        any    any   any
draining         d3        d3     d3     d3     d3       d3*     d3*      d3      d3        d3     d3    d3
shutting-down    d3        d3     d3     d3     d3       d3      d3       d3      d3        d3     d3    any
off              d3        d3     d3     d3     d3       d3      d3       d3      d3        d3     d3    d3
fit-balancer     d2        d2     d2     d2     d2       d2      d2       d2      d2        d2     d2    d2
no-real-server   d3        d3     d3     d1     d3       d3      d3       d3      d3        d3     d3    d3
fit-database     d2        d2     d2     d2     d2       d2      d2       d2      d2        d2     d2    d2
lagging          d3        d3     d3     d1     d2       any     any      d3      d3        d2     d2    d2
not-replicating  d3        d3     d3     d1     d2       any     any      d3      d3        d2     d2    d2
second-primary   d1        d1     d1     d1     d1       -       d1       d1      d1        none   none  none`
)

var forReboot, forPoweroff = (*daemon.Agent).EvacuateForReboot, (*daemon.Agent).Evacuate

// backups has the rows.
var backups = map[string]struct {
	service service
	prepare func(*cluster)
}{
	"fit":            {proxy, func(*cluster) {}},
	"stale":          {proxy, (*cluster).applyWithoutBackup},
	"failing-script": {proxy, func(c *cluster) { c.failScript(c.d2, "exporter") }},
	"service-down":   {proxy, func(c *cluster) { c.inject(c.d2, edit.ProxyDies) }},
	"no-router":      {proxy, func(c *cluster) { c.inject(c.d2, edit.LosesRouter) }},
	"held":           {proxy, (*cluster).holdBackup},
	"in-fault":       {proxy, func(c *cluster) { c.failScript(c.d2, "required") }},
	"failed-over":    {proxy, func(c *cluster) { c.call(c.d2, http.MethodPost, "/failover", "") }},
	// Its reboot still waits for a client, so it is the last resort.
	"draining": {proxy, func(c *cluster) { c.leaveClientOnBackup(); go c.d2.evacuate(forReboot) }},
	// Its reboot has gone on to stop the services.
	"shutting-down":   {proxy, func(c *cluster) { c.d2.evacuate(forReboot) }},
	"off":             {proxy, func(c *cluster) { c.must(c.d2.Crash()) }},
	"fit-balancer":    {balancer, func(*cluster) {}},
	"no-real-server":  {balancer, func(c *cluster) { c.inject(c.d2, edit.CutOff) }},
	"fit-database":    {mySQL, func(*cluster) {}},
	"lagging":         {mySQL, func(c *cluster) { c.runMySQL(c.d2, "Yes", binlogEnd-1) }},
	"not-replicating": {mySQL, func(c *cluster) { c.runMySQL(c.d2, "No", binlogEnd-1) }},
	"second-primary":  {redis, func(c *cluster) { c.databases.RestartEmpty("d2") }},
}

// moves has the columns. A request may be rejected, because only its effect on the VIP counts.
var moves = map[string]func(*cluster){
	"failover": func(c *cluster) { _, _ = c.request(c.d1, http.MethodPost, "/failover", "") },
	"raise":    func(c *cluster) { _ = c.apply("priority = 100", "priority = 200", "priority = 90", "priority = 190") },
	"lower":    func(c *cluster) { _ = c.apply("priority = 150", "priority = 50") },
	"apply":    func(c *cluster) { c.failScript(c.d1, "edited"); _ = c.apply("/run/preferred", "/run/edited") },
	"tracker":  func(c *cluster) { c.failScript(c.d1, "preferred") },
	"outage":   func(c *cluster) { c.inject(c.d1, c.service.outage) },
	"network":  func(c *cluster) { c.inject(c.d1, edit.LosesRouter) },
	"reboot":   func(c *cluster) { c.connectClient(); go c.d1.evacuate(forReboot) },
	"poweroff": func(c *cluster) { c.connectClient(); go c.d1.evacuate(forPoweroff) },
	"fault":    func(c *cluster) { c.failScript(c.d1, "required") },
	"stop":     func(c *cluster) { c.must(c.d1.stop()) },
	"crash":    func(c *cluster) { c.must(c.d1.Crash()) },
}

// elections are the moves that wait for no permission, so that an unfit backup may have the VIP until it yields.
var elections = []string{"tracker", "fault", "stop", "crash"}

// repeats has the rows and columns that ask the same rules as another one. Each cell takes almost half a second.
var repeats = map[string]string{
	"fit-balancer": "fit", "fit-database": "fit", "held": "in-fault", "not-replicating": "lagging",
	"poweroff": "reboot", "fault": "stop", "network": "outage",
}

func TestEveryMoveAgainstEveryBackup(t *testing.T) {
	testmark.Long(t)
	t.Run("two", func(t *testing.T) { testMatrix(t, 2, matrixOfTwo) })
	t.Run("three", func(t *testing.T) { testMatrix(t, 3, matrixOfThree) })
}

func testMatrix(t *testing.T, directors int, matrix string) {
	lines := strings.Split(strings.TrimSpace(matrix), "\n")
	for _, line := range lines[1:] {
		row := strings.Fields(line)
		for i, move := range strings.Fields(lines[0]) {
			if backup, want := row[0], row[1+i]; want != "-" {
				t.Run(backup+"/"+move, func(t *testing.T) { testCell(t, directors, backup, move, want) })
			}
		}
	}
}

func testCell(t *testing.T, directors int, backup, move, want string) {
	if original := cmp.Or(repeats[backup], backup) + "/" + cmp.Or(repeats[move], move); original != backup+"/"+move {
		testmark.Full(t, original)
	}

	withCluster(t, directors, backups[backup].service, func(c *cluster) {
		backups[backup].prepare(c)
		time.Sleep(settleTime)
		if got := c.holder(); got != "d1" {
			c.t.Fatalf("before the move, the holder is %s", got)
		}

		route := c.followVIP(func() {
			moves[move](c)
			time.Sleep(moveTime)
		})
		if got := c.holder(); !allows(want, move, got, route) {
			c.t.Errorf("the VIP went to %v and its holder is %s, want %s", route, got, want)
		}
	})
}

// allows reports whether a cell permits a holder, and the route that the VIP took there.
func allows(cell, move, holder string, route []string) bool {
	want := strings.TrimRight(cell, "*!")

	switch {
	case len(route) > 2: // the VIP goes back and forth
		return false
	case cell == "any":
		return holder == "d2" || holder == "d3"
	case strings.HasSuffix(cell, "!"):
		return holder == want || holder == "d2"
	case want == "d2", strings.HasSuffix(cell, "*"), slices.Contains(elections, move):
		return holder == want
	}
	return holder == want && !slices.Contains(route, "d2")
}
