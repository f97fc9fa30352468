package lineage

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const pgSystem, pgFork = "7725840483243612960", 0x3015F90

// These states are from PostgreSQL 15 and Redis 7.0, with shorter IDs.
var (
	stopped spec.Replication

	pgPrimary   = postgreSQL("a", 1, 0, pgFork)
	pgReplica   = spec.Replication{Process: "b", Stream: pgSystem, Replica: true, Connected: true}
	pgOrphan    = spec.Replication{Process: "b", Stream: pgSystem, Replica: true}
	pgPromoted  = postgreSQL("b", 2, pgFork, 0x3015FC0)
	pgRebooted  = postgreSQL("a2", 1, pgFork, 0x3016020)
	pgRestarted = postgreSQL("b2", 2, 0, 0x3016100)

	redisPrimary  = spec.Replication{Process: "a", Stream: "7e659850", Position: 50, Connected: true}
	redisReplica  = spec.Replication{Process: "b", Stream: "7e659850", Replica: true, Connected: true}
	redisPromoted = spec.Replication{Process: "b", Stream: "5e282a07", Parent: "7e659850", Fork: 50, Position: 50}
	redisEmpty    = spec.Replication{Process: "b2", Stream: "3443a0e2", Parent: "7e659850"}
	redisRebooted = spec.Replication{Process: "a2", Stream: "f6f48272", Parent: "7e659850", Fork: 50, Position: 50}
	redisNew      = spec.Replication{Process: "new", Stream: "1fa7220b"}
)

func postgreSQL(process string, timeline, fork, position uint64) spec.Replication {
	return spec.Replication{Process: process, Stream: pgSystem, Parent: pgSystem, Timeline: timeline, Fork: fork, Position: position, Connected: true}
}

// writer and reader are MySQL servers.
func writer(process string) spec.Replication { return spec.Replication{Process: process} }

func reader(process string) spec.Replication {
	return spec.Replication{Process: process, Replica: true, Connected: true}
}

func asProcess(process string, r spec.Replication) spec.Replication {
	r.Process = process
	return r
}

func unlocked(r spec.Replication) spec.Replication {
	r.LacksLock = true
	return r
}

func ahead(bytes uint64, r spec.Replication) spec.Replication {
	r.Position += bytes
	return r
}

func TestWhichOfTwoPrimariesIsFenced(t *testing.T) {
	t.Parallel()

	// Each step has the databases of d1, d2 and d3 for ten seconds.
	type steps [][3]spec.Replication
	pg, redis := [3]spec.Replication{pgPrimary, pgReplica}, [3]spec.Replication{redisPrimary, redisReplica}
	patroni := [3]spec.Replication{pgPrimary, unlocked(pgReplica)}
	mySQL := [3]spec.Replication{writer("a"), reader("b")}
	otherCluster := spec.Replication{Process: "a2", Stream: "1", Parent: "1", Timeline: 1}
	pgThird := postgreSQL("c", 3, pgPromoted.Position, pgPromoted.Position)
	redisReclaimed := spec.Replication{Process: "a", Stream: "0c", Parent: redisPrimary.Stream, Fork: 50, Position: 50}

	for name, c := range map[string]struct {
		steps            steps
		takeover, cutOff bool
		want             string
	}{
		"promoted":             {steps: steps{pg, {pgPrimary, pgPromoted}}, want: "d1"},
		"former primary boots": {steps: steps{pg, {stopped, pgOrphan}, {stopped, pgPromoted}, {pgRebooted, pgPromoted}}, want: "d1"},
		"both boot":            {steps: steps{pg, {stopped, pgOrphan}, {stopped, pgPromoted}, {}, {pgRebooted, pgRestarted}}, want: "d1"},
		"successor is down":    {steps: steps{pg, {stopped, pgOrphan}, {stopped, pgPromoted}, {pgRebooted, stopped}}, want: "d1"},
		"restored backup":      {steps: steps{pg, {pgPrimary, asProcess("b2", pgOrphan)}, {pgPrimary, asProcess("b2", pgPromoted)}}},
		"promotion never seen": {steps: steps{{pgPrimary, pgPromoted}}},
		"another cluster":      {steps: steps{pg, {pgPrimary, pgPromoted}, {otherCluster, pgPromoted}}},

		"lagging":             {steps: steps{pg, {ahead(5000, pgPrimary), pgReplica}, {ahead(5000, pgPrimary), pgPromoted}}},
		"lagging, in use":     {steps: steps{pg, {ahead(5000, pgPrimary), pgOrphan}, {stopped, pgPromoted}}, takeover: true, want: "d1"},
		"far behind, in use":  {steps: steps{pg, {ahead(2<<20, pgPrimary), pgOrphan}, {stopped, pgPromoted}}, takeover: true, want: "d1"},
		"far behind, cut off": {steps: steps{pg, {ahead(2<<20, pgPrimary), pgOrphan}, {ahead(2<<20, pgPrimary), pgPromoted}}, takeover: true, cutOff: true},
		"far behind, unused":  {steps: steps{pg, {ahead(2<<20, pgPrimary), pgOrphan}, {ahead(2<<20, pgPrimary), pgPromoted}}},

		"MySQL boots":             {steps: steps{mySQL, {stopped, writer("b")}, {writer("a2"), writer("b")}}, takeover: true, want: "d1"},
		"MySQL keeps running":     {steps: steps{mySQL, {writer("a"), writer("b")}}, takeover: true, want: "d1"},
		"MySQL successor is down": {steps: steps{mySQL, {stopped, writer("b")}, {writer("a2"), stopped}}, takeover: true, want: "d1"},
		"MySQL rejoins":           {steps: steps{mySQL, {stopped, writer("b")}, {reader("a2"), writer("b")}}, takeover: true},
		"MySQL is promoted again": {steps: steps{mySQL, {reader("a"), writer("b")}, {writer("a"), stopped}}, takeover: true},
		"MySQL undone":            {steps: steps{mySQL, {writer("a"), writer("b")}, mySQL}, takeover: true},
		"MySQL stray promotion":   {steps: steps{mySQL, {writer("a"), writer("b")}, {writer("a2"), writer("b")}}},
		"MySQL promoted, cut off": {steps: steps{mySQL, {writer("a"), writer("b")}}, takeover: true, cutOff: true},
		"MySQL master-master":     {steps: steps{{writer("a"), writer("b")}, {stopped, writer("b")}, {writer("a2"), writer("b")}}, takeover: true},

		"demoted":                {steps: steps{pg, {pgPrimary, pgPromoted}, {{Replica: true}, pgPromoted}}},
		"undone":                 {steps: steps{pg, {pgPrimary, pgPromoted}, pg}},
		"successor is an orphan": {steps: steps{pg, {pgPrimary, pgPromoted}, {pgPrimary, pgOrphan}}, want: "d1"},
		"promoted again":         {steps: steps{pg, {pgPrimary, pgPromoted}, {asProcess("a2", pgPromoted), stopped}}},
		"switched back":          {steps: steps{pg, {asProcess("c", pgReplica), pgPromoted}, {pgThird, pgPromoted}}, want: "d2"},

		"passed on": {steps: steps{pg, {pgPrimary, pgPromoted}, {pgPrimary, pgReplica, pgThird}}, want: "d1"},
		"siblings":  {steps: steps{{pgPrimary, pgReplica, pgReplica}, {pgPrimary, pgPromoted, postgreSQL("b", 3, pgFork, pgFork)}}, want: "d1"},

		"Patroni promotes":      {steps: steps{patroni, {pgPrimary, pgPromoted}}, want: "d1"},
		"Patroni is bypassed":   {steps: steps{patroni, {pgPrimary, unlocked(pgPromoted)}, {pgPrimary, stopped}}},
		"Patroni follows later": {steps: steps{patroni, {pgPrimary, unlocked(pgPromoted)}, {pgPrimary, pgPromoted}}, want: "d1"},
		"Patroni dies elected":  {steps: steps{patroni, {pgPrimary, pgReplica}, {pgPrimary, unlocked(pgPromoted)}}, want: "d1"},

		"Redis promoted":               {steps: steps{redis, {redisPrimary, redisPromoted}}, want: "d1"},
		"Redis replica restarts empty": {steps: steps{redis, {redisPrimary, redisEmpty}}, takeover: true},
		"Redis boots":                  {steps: steps{redis, {stopped, redisReplica}, {redisRebooted, redisPromoted}}, takeover: true, want: "d1"},
		"Redis boots empty":            {steps: steps{redis, {stopped, redisReplica}, {redisNew, redisPromoted}}, takeover: true, want: "d1"},
		"Redis has restarted before":   {steps: steps{redis, {redisNew, redisReplica}, {redisNew, redisPromoted}}},
		"Redis restarts when fenced":   {steps: steps{redis, {redisPrimary, redisPromoted}, {redisRebooted, stopped}}, want: "d1"},
		"Redis successor is emptied":   {steps: steps{redis, {stopped, redisReplica}, {stopped, redisPromoted}, {stopped, redisNew}, {redisPrimary, redisNew}}},
		"Redis promoted again":         {steps: steps{redis, {redisPrimary, redisPromoted}, {redisReclaimed, stopped}}, takeover: true},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inCluster(t, func(all *cluster) {
				all.d2.active, all.d2.cutOff = c.takeover, c.cutOff
				for _, step := range c.steps {
					all.edit(func() { all.d1.database, all.d2.database, all.d3.database = step[0], step[1], step[2] })
					all.pass(10)
				}
				all.wantFenced(c.want)
			})
		})
	}
}

func TestAnEmptiedRedisDoesNotCountAsPromoted(t *testing.T) {
	t.Parallel()
	inCluster(t, func(c *cluster) {
		c.d2.active = true
		for _, state := range []spec.Replication{redisReplica, redisPromoted, redisNew} {
			c.d2.runs(state)
			c.pass(2)
			if got := c.d2.tracker.Promoted()["vi"]; got != (state == redisPromoted) {
				t.Errorf("%+v: promoted: %t", state, got)
			}
		}
	})
}

func TestRedisThatIsCutOffThroughSeveralPromotions(t *testing.T) {
	t.Parallel()

	replica := func(process string, of spec.Replication) spec.Replication {
		return spec.Replication{Process: process, Stream: of.Stream, Replica: true, Connected: true}
	}
	second := redisPromoted
	third := spec.Replication{Process: "c", Stream: "03", Parent: second.Stream, Fork: 50, Position: 50}
	fourth := spec.Replication{Process: "b", Stream: "04", Parent: third.Stream, Fork: 50, Position: 50}

	// Each step has the databases of d2 and d3. They follow the promotion of d2.
	type steps [][2]spec.Replication
	for name, c := range map[string]struct {
		steps steps
		lag   uint64
		want  string
	}{
		"two promotions":        {steps: steps{{replica("b", third), third}}, want: "d1"},
		"three promotions":      {steps: steps{{replica("b", third), third}, {fourth, replica("c", fourth)}}, want: "d1"},
		"second restarts empty": {steps: steps{{stopped, third}, {redisNew, third}, {replica("new", third), third}}, want: "d1"},
		"second lagged":         {steps: steps{{replica("b", third), third}}, lag: 5000},
		"third only restarted":  {steps: steps{{replica("b", third), asProcess("c2", third)}}},
		"no primary is left":    {steps: steps{{replica("b", second), replica("c", second)}}},
		"first one was undone":  {steps: steps{{redisReplica, replica("c", second)}, {redisReplica, third}}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inCluster(t, func(all *cluster) {
				all.d1.runs(ahead(c.lag, redisPrimary))
				all.d1.isolate(true)
				for _, step := range append(steps{{redisReplica, replica("c", redisPrimary)}, {second, replica("c", second)}}, c.steps...) {
					all.edit(func() { all.d2.database, all.d3.database = step[0], step[1] })
					all.pass(10)
				}

				all.d2.restart()
				all.d1.isolate(false)
				all.pass(10)
				all.wantFenced(c.want)
			})
		})
	}
}

// replicateBusily has d2 follow a primary on d1 that writes 10 MiB a second.
func (c *cluster) replicateBusily() {
	c.d1.runs(pgPrimary)
	c.d2.runs(pgReplica)
	c.d1.rate = 10 << 20
	c.pass(10)
}

func (c *cluster) promote(lagSeconds uint64) {
	fork := c.d1.database.Position - lagSeconds*c.d1.rate
	c.d2.runs(postgreSQL("b", 2, fork, fork))
}

func TestBusyPrimaryIsJudgedByItsEarlierPosition(t *testing.T) {
	t.Parallel()
	for lag, want := range map[uint64]string{0: "d1", 2: "d1", 4: ""} {
		inCluster(t, func(c *cluster) {
			c.d3.isolate(true)
			c.replicateBusily()
			c.promote(lag)
			c.pass(1)
			c.wantFenced(want)
			c.pass(1000)
			c.wantFenced(want)
		})
	}
}

func TestPromotionOutlastsAnAPIOutageAndNewProcesses(t *testing.T) {
	t.Parallel()
	inCluster(t, func(c *cluster) {
		c.replicateBusily()
		c.d1.isolate(true)
		c.d2.restart()
		c.promote(0)
		c.pass(100)
		c.d1.upgrade()
		c.d2.restart()
		c.pass(101)
		c.wantFenced("")

		c.d1.isolate(false)
		c.pass(2)
		c.wantFenced("d1")
	})
}

func TestFenceOutlastsARestartUntilTheSuccessorIsRemoved(t *testing.T) {
	t.Parallel()
	inCluster(t, func(c *cluster) {
		c.replicateBusily()
		c.promote(0)
		c.pass(1)
		c.d2.isolate(true)
		c.d1.restart()
		c.wantFenced("d1")
		c.pass(100)
		c.wantFenced("d1")

		released := c.desired.VRRPInstances["vi"]
		released.YieldOn = nil
		if reason := c.d1.tracker.Fence(released); reason != "" {
			t.Errorf("without yield_on: %s", reason)
		}

		c.edit(func() { delete(c.members, "d2") })
		c.pass(1)
		c.wantFenced("")
	})
}

func TestHealthyClusterSendsAndStoresNothing(t *testing.T) {
	t.Parallel()
	inCluster(t, func(c *cluster) {
		c.replicateBusily()
		c.promote(0)
		c.pass(5)
		c.d1.runs(pgReplica)
		c.d1.rate, c.d2.rate = 0, 1000
		c.pass(5)

		c.edit(func() { c.requests, c.d1.writes, c.d2.writes = 0, 0, 0 })
		c.pass(1000)
		if writes := c.d1.writes + c.d2.writes; c.requests > 0 || writes > 0 {
			t.Errorf("%d requests and %d writes", c.requests, writes)
		}
	})
}

func TestTrailIsBoundedAndNeverUnderstatesAPosition(t *testing.T) {
	t.Parallel()
	const samples = 5000

	var positions trail
	for i := range int64(samples) {
		positions = positions.with(sample{At: time.Unix(i, 0), Position: uint64(i)})
	}
	if len(positions) > maxSamples {
		t.Errorf("%d samples", len(positions))
	}

	for i := range int64(samples) {
		if got, _ := positions.atMost(time.Unix(i, 0)); got < uint64(i) {
			t.Fatalf("position %d at %d", got, i)
		}
	}
}

func TestFenceOutlastsALateReportOfTheThirdDirector(t *testing.T) {
	t.Parallel()
	inCluster(t, func(c *cluster) {
		c.d1.runs(pgPrimary)
		c.d2.runs(pgReplica)
		c.pass(10)
		c.d2.runs(pgPromoted)
		c.pass(10)

		// d2 passes the role on to d3, and d1 learns only of d2's part at first.
		c.d3.isolate(true)
		c.d2.runs(pgReplica)
		c.d3.runs(postgreSQL("c", 3, pgPromoted.Position, pgPromoted.Position))
		c.pass(2)
		c.wantFenced("d1")

		c.d3.isolate(false)
		c.pass(10)
		c.wantFenced("d1")
	})
}
