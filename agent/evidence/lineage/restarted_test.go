package lineage

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestAReplicaThatRestartsWritableIsFencedOnlyBesideALivePrimary(t *testing.T) {
	t.Parallel()

	type steps [][2]spec.Replication
	pair, accident := [2]spec.Replication{writer("a"), reader("b")}, [2]spec.Replication{writer("a"), writer("b2")}

	for name, c := range map[string]struct {
		steps steps
		want  string
	}{
		"MySQL":                   {steps{pair, accident}, "d2"},
		"checked as it stops":     {steps{pair, {writer("a"), {Replica: true}}, accident}, "d2"},
		"Redis":                   {steps{{redisPrimary, redisReplica}, {redisPrimary, redisEmpty}}, "d2"},
		"the primary stops later": {steps{pair, accident, {stopped, writer("b3")}}, "d2"},
		"made read-only again":    {steps{pair, accident, {writer("a"), reader("b2")}}, ""},
		"the primary follows it":  {steps{pair, accident, {reader("a"), writer("b2")}}, ""},
		"promoted while running":  {steps{pair, {writer("a"), writer("b")}}, ""},
		"promoted by a restart":   {steps{pair, {stopped, writer("b2")}, {writer("a2"), writer("b2")}}, ""},
		"master-master":           {steps{{writer("a"), writer("b")}, accident}, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inCluster(t, func(all *cluster) {
				for _, step := range c.steps {
					all.edit(func() { all.d1.database, all.d2.database = step[0], step[1] })
					all.pass(10)
					all.d2.restart()
				}
				all.wantFenced(c.want)
			})
		})
	}
}

func TestALiftedFenceReturnsOnlyWithAnotherPromotion(t *testing.T) {
	t.Parallel()
	inCluster(t, func(c *cluster) {
		d2Runs := func(states ...spec.Replication) {
			for _, state := range states {
				c.d2.runs(state)
				c.pass(10)
			}
		}
		c.d1.runs(pgPrimary)
		d2Runs(pgReplica, pgPromoted, stopped)
		c.wantFenced("d1")

		c.d1.tracker.Lift("vi")
		c.pass(1)
		c.d1.restart()
		c.pass(10)
		c.wantFenced("")

		d2Runs(pgReplica, pgPromoted)
		c.wantFenced("d1")
	})
}
