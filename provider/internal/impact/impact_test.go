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

// resource plans one resource on all directors.
type resource func(context.Context, *Plan, map[string]*spec.Snapshot) diag.Diagnostics

// weights has the weight of each server of a group, by the number of its address.
type weights map[byte]int

func (w weights) group() spec.RealServerGroup {
	group := spec.RealServerGroup{Servers: map[string]spec.RealServer{}}
	for n, weight := range w {
		group.Servers[st.Address(n).String()] = spec.RealServer{Weight: weight}
	}
	return group
}

// groupChange changes the group of the virtual server "web". before is nil for a create, and after for a destroy.
type groupChange struct {
	before, after weights
	renamedTo     string
	unknown       bool
}

func servers(g groupChange) resource {
	return func(ctx context.Context, p *Plan, snapshots map[string]*spec.Snapshot) diag.Diagnostics {
		type group = spec.RealServerGroup
		c := Change[group]{Key: cmp.Or(g.renamedTo, "web"), Snapshots: snapshots, Before: map[string]Present[group]{}, After: map[string]group{}}
		for d := range snapshots {
			if g.before != nil {
				c.Before[d] = Present[group]{"web", g.before.group()}
			}
			if g.after != nil {
				c.After[d] = g.after.group()
			}
		}
		return p.AddServers(ctx, c, !g.unknown)
	}
}

func destroy(before weights) resource { return servers(groupChange{before: before}) }
func create(after weights) resource   { return servers(groupChange{after: after}) }

func slowly(planOne resource) resource {
	return func(ctx context.Context, p *Plan, snapshots map[string]*spec.Snapshot) diag.Diagnostics {
		time.Sleep(5 * p.state.Pause())
		return planOne(ctx, p, snapshots)
	}
}

// service plans the virtual server on d1, given its names before and after.
func service(before, after string) resource {
	return func(_ context.Context, p *Plan, snapshots map[string]*spec.Snapshot) diag.Diagnostics {
		c := Change[spec.VirtualServer]{Key: cmp.Or(after, before), Snapshots: snapshots}
		if before != "" {
			c.Before = map[string]Present[spec.VirtualServer]{"d1": {before, st.Service()}}
		}
		if after != "" {
			c.After = map[string]spec.VirtualServer{"d1": st.Service()}
		}
		p.AddService(c)
		return nil
	}
}

func drain(n byte) resource    { return maintenance(n, true) }
func endDrain(n byte) resource { return maintenance(n, false) }

func maintenance(n byte, drains bool) resource {
	return func(_ context.Context, p *Plan, snapshots map[string]*spec.Snapshot) diag.Diagnostics {
		return p.AddMaintenance(snapshots, spec.ServerKey{VirtualServer: "web", Address: st.Address(n)}, drains)
	}
}

// warnings starts each resource a gap after the previous one, and returns the summaries.
func warnings(t *testing.T, p *Plan, gap time.Duration, resources ...resource) string {
	var running sync.WaitGroup
	snapshots, results := p.Cluster().CurrentSnapshots(t.Context()), make([]diag.Diagnostics, len(resources))
	for i, planOne := range resources {
		running.Go(func() {
			defer p.Begin()()
			results[i] = planOne(t.Context(), p, snapshots)
		})
		time.Sleep(gap)
	}
	running.Wait()
	var summaries []string
	for _, d := range slices.Concat(results...) {
		if !strings.Contains(d.Detail(), "Unless") {
			t.Errorf("%q has no condition: %s", d.Summary(), d.Detail())
		}
		what, _, _ := strings.Cut(strings.TrimPrefix(d.Summary(), "This Plan Removes "), " From ")
		summaries = append(summaries, what)
	}
	return strings.Join(summaries, "; ")
}

var (
	one  = weights{1: 1}
	two  = weights{2: 1}
	both = weights{1: 1, 2: 1}
)

const soon = 100 * time.Millisecond

type changes = []resource

func TestPlanWarnsOnceIfAServiceLosesItsLastServer(t *testing.T) {
	const warns = "A Resource Gives Up the Last Server of Virtual Server web"
	type given = []spec.Change
	type test struct {
		given given
		plan  changes
		want  string
	}
	clusterstub.Run(t, map[string]test{
		"one stays":                         {nil, changes{destroy(one)}, ""},
		"all destroyed":                     {nil, changes{service("web", "web"), destroy(one), destroy(two)}, warns},
		"weight 0":                          {nil, changes{servers(groupChange{before: both, after: weights{1: 0, 2: 0}})}, warns},
		"unusable servers stay":             {given{st.Server(90), st.Drain(2), st.Weight(3, 0)}, changes{destroy(one)}, warns},
		"fails open":                        {given{st.Web(`"fail_open":{}`), st.Server(90)}, changes{destroy(both)}, ""},
		"already down":                      {given{st.Drain(1), st.Weight(2, 0), st.Server(90)}, changes{destroy(one)}, ""},
		"replacement is planned later":      {nil, changes{destroy(both), create(weights{3: 1})}, ""},
		"replacement without weight":        {nil, changes{destroy(both), create(weights{3: 0})}, warns},
		"unknown replacement":               {nil, changes{destroy(both), servers(groupChange{after: weights{}, unknown: true})}, ""},
		"another resource takes over":       {nil, changes{destroy(both), create(one)}, ""},
		"service is destroyed":              {nil, changes{destroy(both), service("web", "")}, ""},
		"service is renamed":                {nil, changes{service("web", "shop"), servers(groupChange{before: both, after: both, renamedTo: "shop"})}, ""},
		"service passes on without servers": {nil, changes{service("web", ""), service("", "shop"), destroy(both)}, warns},
		"drains":                            {nil, changes{drain(1), drain(2), drain(2)}, "An Action Drains the Last Server of Virtual Server web"},
		"drain moves on":                    {given{st.Drain(1)}, changes{endDrain(1), drain(2)}, ""},
	}, func(t *testing.T, c test) {
		cluster, _ := clusterstub.New(t, st.Snapshot(st.State(c.given...), "vi"))
		p := NewPlan(cluster, &plan.State{})
		p.Refreshed()
		if got := warnings(t, p, soon, c.plan...); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	})
}

func TestPlanCountsEachDrainedConnectionOnce(t *testing.T) {
	type test struct {
		service            string
		bothActive, synced bool
		derived            *spec.DerivedSyncState
		gap                time.Duration
		plan               changes
		want               string
	}
	const recommended = `"recommended":true`
	receiving := &spec.DerivedSyncState{Offered: true, Partners: []string{"other"}}
	clusterstub.Run(t, map[string]test{
		"derived sync": {service: recommended, bothActive: true, derived: receiving, plan: changes{destroy(one)},
			want: "Server web/10.0.0.1:80 With 1 Connection"},
		"derived sync of another service": {bothActive: true, derived: receiving, plan: changes{destroy(one)},
			want: "Server web/10.0.0.1:80 With 2 Connections"},
		"derived sync is unavailable": {service: recommended, bothActive: true, derived: &spec.DerivedSyncState{}, plan: changes{destroy(one)},
			want: "Server web/10.0.0.1:80 With 2 Connections"},

		"pair":                 {plan: changes{destroy(one)}, want: "Server web/10.0.0.1:80 With 1 Connection"},
		"two active":           {bothActive: true, plan: changes{destroy(one)}, want: "Server web/10.0.0.1:80 With 2 Connections"},
		"two active with sync": {bothActive: true, synced: true, plan: changes{destroy(one)}, want: "Server web/10.0.0.1:80 With 1 Connection"},
		"UDP flows":            {service: `"protocol":"udp"`, plan: changes{destroy(one)}, want: "Server web/10.0.0.1:80 With 11 Connections"},
		"no connections":       {plan: changes{destroy(weights{3: 1})}},
		"taken over":           {plan: changes{destroy(one), create(one)}},
		"unknown update":       {plan: changes{servers(groupChange{before: both, after: weights{}, unknown: true})}},
		"one warning for all":  {plan: changes{destroy(one), destroy(two)}, want: "2 Servers With 2 Connections"},
		"group shrinks":        {plan: changes{servers(groupChange{before: both, after: two})}, want: "Server web/10.0.0.1:80 With 1 Connection"},
		"slow director":        {plan: changes{destroy(one), slowly(create(one))}},
		"unknown heir": {plan: changes{destroy(one), servers(groupChange{after: weights{}, unknown: true})},
			want: "Server web/10.0.0.1:80 With 1 Connection"},
		"late heir": {gap: time.Minute, plan: changes{destroy(both), create(one), create(weights{3: 1})},
			want: "2 Servers With 2 Connections"},
		"slow plan": {gap: time.Minute, plan: changes{destroy(one), destroy(weights{2: 1, 3: 1})},
			want: "Server web/10.0.0.1:80 With 1 Connection; 2 More Servers (3 in Total) With 1 Connection"},
	}, func(t *testing.T, c test) {
		d := st.State(st.Web(c.service), st.Server(3))
		cluster, directors := clusterstub.New(t, st.Snapshot(d, "vi"), st.Snapshot(d, st.Flags(map[string]bool{"vi": c.bothActive})))
		web, busy := st.Status(d, st.Alive), spec.RealServerStatus{ActiveConnections: 1, InactiveConnections: 10}
		web.RealServers["10.0.0.1:80"], web.RealServers["10.0.0.2:80"] = busy, busy
		status := spec.Status{Version: "test", VirtualServers: map[string]spec.VirtualServerStatus{"web": web}}
		status.DerivedSync = c.derived
		if c.synced {
			status.IPVSSettings.Backup = &spec.SyncDaemon{}
		}
		for _, director := range directors {
			clusterstub.Respond(t, director, "status", status)
		}
		if got := warnings(t, NewPlan(cluster, &plan.State{}), cmp.Or(c.gap, soon), c.plan...); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	})
}

func TestLateResourceAddsNothingToAWarning(t *testing.T) {
	const last = "A Resource Gives Up the Last Server of Virtual Server web"
	type test struct {
		plan changes
		want string
	}
	clusterstub.Run(t, map[string]test{
		"new server":     {plan: changes{destroy(both), create(weights{3: 1})}, want: last},
		"without weight": {plan: changes{destroy(both), create(weights{3: 0})}, want: last},
		"lost again": {plan: changes{destroy(both), create(one), drain(1)},
			want: last},
	}, func(t *testing.T, c test) {
		cluster, _ := clusterstub.New(t, st.Snapshot(st.State(), "vi"))
		p := NewPlan(cluster, &plan.State{})
		p.Refreshed()
		if got := warnings(t, p, time.Minute, c.plan...); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	})
}
