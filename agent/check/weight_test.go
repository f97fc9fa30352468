package check

import (
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestWeightIsThatOfTheLastPass(t *testing.T) {
	t.Parallel()
	byWeight := scripted(checked(cluster(one), func(v *spec.HealthCheck) {
		v.TCP, v.Script = nil, &spec.ScriptCheck{Name: "db", DynamicWeight: true}
	}), "db")
	onBench(t, byWeight, func(b bench) {
		notified := 0
		want := func(weight int, hasWeight bool, news int) {
			b.t.Helper()
			b.pass(time.Second)
			if got, ok := b.Weight(key(one)); got != weight || ok != hasWeight {
				b.t.Errorf("weight %d, %t, want %d, %t", got, ok, weight, hasWeight)
			}
			if notified += news; *b.changes != notified {
				b.t.Errorf("told of %d changes, want %d", *b.changes, notified)
			}
		}
		b.pass(100 * time.Millisecond)
		b.wantServer(key(one), spec.Healthy, "")
		want(0, false, 1) // the server becomes healthy; its script has no rounds of its own
		b.prober.set(ofOne, weighs(7))
		want(7, true, 1)
		b.wantServer(key(one), spec.Healthy, "its check script sets the weight to 7")
		want(7, true, 0)
		b.prober.set(ofOne, errRefused)
		want(7, true, 0)
		b.prober.set(ofOne, weighs(0))
		want(0, true, 1)
		b.wantServer(key(one), spec.Healthy, "its check script sets the weight to 0")
		b.prober.set(ofOne, nil)
		want(0, false, 1)
		b.wantServer(key(one), spec.Healthy, "")
		b.prober.set(ofOne, weighs(9))
		want(9, true, 1)
		b.prober.set(ofOne, nil)
		b.Set(cluster(one)) // without the script
		b.pass(100 * time.Millisecond)
		if _, hasWeight := b.Weight(key(one)); hasWeight {
			b.t.Error("the weight outlives its script")
		}
	})
}
