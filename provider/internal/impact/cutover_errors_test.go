package impact

import (
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

func TestMissedCutoverNamesThePortsOfAnotherService(t *testing.T) {
	const endpoint = "Virtual Server shop Did Not Get tcp:192.0.2.100:80"
	active, backup := st.Snapshot(st.State(), "vi"), st.Snapshot(st.State())
	moved := st.State(st.Web(port81))
	type directors = []*spec.Snapshot
	type test struct {
		directors directors
		change    serviceChange
		want      string
	}
	shop := serviceChange{to: "shop"}
	clusterstub.Run(t, map[string]test{
		"same endpoint": {directors{active, backup}, shop, endpoint},
		"one of several ports": {directors{st.Snapshot(st.State(st.Web(with443)), "vi")}, serviceChange{to: "shop", options: `"port":443`},
			"Virtual Server shop Did Not Get tcp port 443 of 192.0.2.100"},
		"free port":                     {directors{active}, serviceChange{to: "shop", options: port81}, ""},
		"its own port under a new name": {directors{active}, serviceChange{from: "web", to: "shop", options: `"scheduler":"sh"`}, ""},
		"another taker":                 {directors{active}, serviceChange{to: "blog"}, ""},
		"no director is active":         {directors{backup, backup}, shop, endpoint},
		"active director lags behind":   {directors{active, st.Snapshot(moved)}, shop, endpoint},
		"backup director lags behind":   {directors{st.Snapshot(moved, "vi"), backup}, shop, ""},
	}, func(t *testing.T, c test) {
		cluster, _ := clusterstub.New(t, c.directors...)
		p := NewPlan(cluster, &plan.State{})
		run(t, p, soon, ports(c.change))

		var got string
		for _, d := range p.MissedCutover("shop").Errors() {
			got += d.Summary()
		}
		if got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	})
}
