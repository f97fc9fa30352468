package impact

import (
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

func TestHolderKeepsItsPortIfItsTakerFails(t *testing.T) {
	type test struct {
		// holderAt and takerAt are when Terraform begins to plan each. The taker then waits for a director for latency.
		holderAt, takerAt, latency time.Duration
		rejected                   bool
	}
	clusterstub.Run(t, map[string]test{
		"taker first":     {holderAt: time.Minute, rejected: true},
		"taker meanwhile": {takerAt: soon, rejected: true},
		"slow director":   {takerAt: soon, latency: time.Minute, rejected: true},
		"taker afterward": {takerAt: time.Minute},
	}, func(t *testing.T, c test) {
		cluster, _ := clusterstub.New(t, st.Snapshot(st.State(), "vi"))
		p, snapshots := NewPlan(cluster, &plan.State{}), cluster.CurrentSnapshots(t.Context())

		present := snapshots["d1"].VirtualServers["web"].Spec
		moved := present
		moved.Port++

		change := func(name string, after spec.VirtualServer) Change[spec.VirtualServer] {
			return Change[spec.VirtualServer]{Key: name, Snapshots: snapshots, After: map[string]spec.VirtualServer{"d1": after},
				Known: func(...string) bool { return true }}
		}
		holder := change("web", moved)
		holder.Before = map[string]Present[spec.VirtualServer]{"d1": {"web", present}}

		var taker sync.WaitGroup
		taker.Go(func() {
			time.Sleep(c.takerAt)
			defer p.Begin()()
			time.Sleep(c.latency)
			p.CheckServiceCutover(t.Context(), change("new", present))
		})

		time.Sleep(c.holderAt)
		end := p.Begin()
		errs := p.CheckServiceCutover(t.Context(), holder)
		end()
		taker.Wait()

		if errs.HasError() != c.rejected {
			t.Fatalf("the holder's errors are %v", errs)
		}
		if c.rejected && !strings.Contains(errs[0].Detail(), present.Endpoint()) {
			t.Errorf("the error does not name the port: %s", errs[0].Detail())
		}
	})
}
