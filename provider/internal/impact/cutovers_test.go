package impact

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	st "github.com/lvs-director/terraform-provider-lvs/internal/test/spectest"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/clusterstub"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/plan"
)

const port81, with443 = `"port":81`, `"additional_ports":["443"]`

// serviceChange changes a virtual server on all directors. from is "" for a create, and to for a destroy.
type serviceChange struct {
	from, to, options string
	replaces          bool
}

func ports(s serviceChange) resource {
	return func(ctx context.Context, p *Plan, snapshots map[string]*spec.Snapshot) diag.Diagnostics {
		type service = spec.VirtualServer
		c := Change[service]{Key: cmp.Or(s.to, s.from), Snapshots: snapshots, Before: map[string]Present[service]{}, After: map[string]service{},
			Replaces: s.replaces, Known: knownExcept("")}
		for d, snapshot := range snapshots {
			if s.from != "" {
				c.Before[d] = Present[service]{s.from, snapshot.VirtualServers[s.from].Spec}
			}
			if s.to != "" {
				c.After[d] = st.Service(s.options)
			}
		}
		return p.CheckServiceCutover(ctx, c)
	}
}

// holderServers plans the group of "web" on d1.
func holderServers(before, after weights) resource {
	return func(ctx context.Context, p *Plan, snapshots map[string]*spec.Snapshot) diag.Diagnostics {
		type group = spec.RealServerGroup
		return p.CheckServersCutover(ctx, Change[group]{Key: "web", Snapshots: snapshots,
			Before: map[string]Present[group]{"d1": {"web", before.group()}}, After: map[string]group{"d1": after.group()}})
	}
}

var movedServers = holderServers(both, weights{3: 1})

func TestCutoverFailsUnlessTheHolderLeavesFirst(t *testing.T) {
	const toNAT = port81 + `,"forwarding_method":"nat"`
	resources := map[string]resource{
		"destroy":      ports(serviceChange{from: "web"}),
		"move":         ports(serviceChange{from: "web", to: "web", options: port81}),
		"move-nat":     ports(serviceChange{from: "web", to: "web", options: toNAT}),
		"widen":        ports(serviceChange{from: "web", to: "web", options: with443}),
		"replace":      ports(serviceChange{from: "web", to: "shop", options: with443, replaces: true}),
		"servers":      movedServers,
		"same-servers": holderServers(both, both),

		"create":        ports(serviceChange{to: "shop"}),
		"slow-create":   slowly(ports(serviceChange{to: "shop"})),
		"create-wider":  ports(serviceChange{to: "shop", options: with443}),
		"update-other":  ports(serviceChange{from: "other", to: "other"}),
		"rename-other":  ports(serviceChange{from: "other", to: "shop"}),
		"replace-other": ports(serviceChange{from: "other", to: "shop", replaces: true}),
	}
	type test struct {
		// plan has a comma where Terraform waits for the previous resources. want has those that fail.
		plan, want string
		// staged means that an earlier apply has stored port 81, while port 80 still runs.
		staged bool
		// applying is the holder's present form, if the provider has already written something.
		applying string
	}
	clusterstub.Run(t, map[string]test{
		"new service inherits the endpoint":    {plan: "destroy, create"},
		"heir comes first":                     {plan: "create, destroy"},
		"replaced service inherits it":         {plan: "destroy, replace-other"},
		"new service has more ports":           {plan: "destroy, create-wider", want: "create-wider"},
		"destroy comes last":                   {plan: "create-wider, destroy", want: "destroy"},
		"existing service cannot inherit":      {plan: "destroy, update-other", want: "update-other"},
		"renamed service cannot inherit":       {plan: "destroy, rename-other", want: "rename-other"},
		"holder's own replacement":             {plan: "replace, create-wider"},
		"taker of a replaced holder":           {plan: "replace, update-other", want: "update-other"},
		"both keep the port":                   {plan: "create, widen"},
		"taker depends on the move":            {plan: "move, create"},
		"taker does not depend on the move":    {plan: "move create", want: "move create"},
		"taker depends on the servers":         {plan: "move, servers, create"},
		"taker precedes the servers":           {plan: "move, create, servers", want: "servers"},
		"taker does not depend on them":        {plan: "move, servers create", want: "servers create"},
		"slow taker does not depend on them":   {plan: "move, servers slow-create", want: "servers slow-create"},
		"servers are unchanged":                {plan: "move, create, same-servers"},
		"servers fit the new port":             {plan: "move-nat, create, servers"},
		"staged move awaits the servers":       {staged: true, plan: "create, servers", want: "servers"},
		"apply finds the holder on its port":   {applying: `"port":80`, plan: "create, move", want: "move"},
		"apply finds that the holder has left": {applying: port81, staged: true, plan: "create, servers"},
		"apply does not wait":                  {applying: `"port":80`, plan: "move create"},
	}, func(t *testing.T, c test) {
		snapshot := st.Snapshot(st.State(spec.Change{Kind: spec.KindVirtualServer, Key: "other", Value: st.Service(`"port":90`)}), "vi")
		if web := snapshot.VirtualServers["web"]; c.staged {
			web.Status.StagedEndpoint, web.Spec = web.Spec.Endpoint(), st.Service(port81)
			snapshot.VirtualServers["web"] = web
		}
		cluster, directors := clusterstub.New(t, snapshot)
		if c.applying != "" {
			cluster.Directors["d1"].RecordWrite(plan.Service("unrelated"), nil)
			holder := spec.Object[spec.VirtualServer, spec.VirtualServerStatus]{Spec: st.Service(c.applying), ETag: `"1"`}
			clusterstub.Respond(t, directors[0], "virtual-servers/web", holder)
		}

		p := NewPlan(cluster, &plan.State{})
		var failed []string
		for step := range strings.SplitSeq(c.plan, ",") {
			names := strings.Fields(step)
			var together changes
			for _, name := range names {
				together = append(together, resources[name])
			}
			for i, diags := range run(t, p, soon, together...) {
				if diags.HasError() {
					failed = append(failed, names[i])
				}
			}
		}
		if !slices.Equal(failed, strings.Fields(c.want)) {
			t.Errorf("%q fail, want %q", failed, c.want)
		}
	})
}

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
