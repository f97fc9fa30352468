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
	// replacedFor is the unknown attribute that forces a replacement.
	replacedFor string
}

// knownExcept returns a Change.Known for one unknown attribute, or for none.
func knownExcept(unknown string) func(...string) bool {
	return func(attributes ...string) bool { return !slices.Contains(attributes, unknown) }
}

func servers(g groupChange) resource {
	return func(ctx context.Context, p *Plan, snapshots map[string]*spec.Snapshot) diag.Diagnostics {
		type group = spec.RealServerGroup
		c := Change[group]{Key: cmp.Or(g.renamedTo, "web"), Snapshots: snapshots, Before: map[string]Present[group]{}, After: map[string]group{}}
		c.Replaces, c.Known = g.replacedFor != "", knownExcept(g.replacedFor)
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

// run starts each resource a gap after the previous one, and returns the diagnostics of each.
func run(t *testing.T, p *Plan, gap time.Duration, resources ...resource) []diag.Diagnostics {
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
	return results
}

// warnings is run, but returns the summaries.
func warnings(t *testing.T, p *Plan, gap time.Duration, resources ...resource) string {
	var summaries []string
	for _, d := range slices.Concat(run(t, p, gap, resources...)...) {
		if !strings.Contains(d.Detail(), "Unless") {
			t.Errorf("%q has no condition: %s", d.Summary(), d.Detail())
		}
		what, _, _ := strings.Cut(strings.TrimPrefix(d.Summary(), "This Plan Removes "), " From ")
		if servers, isDrain := strings.CutPrefix(d.Detail(), "They include "); isDrain {
			what, _, _ = strings.Cut(servers, ". Unless")
		}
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

type (
	changes = []resource
	given   = []spec.Change
)

func TestPlanWarnsOnceIfAServiceLosesItsLastServer(t *testing.T) {
	const warns = "A Resource Gives Up the Last Server of Virtual Server web"
	const outage = "Replacing the Servers of Virtual Server web Can Cause an Outage"
	createShop, fillShop := service("", "shop"), servers(groupChange{after: weights{3: 1}, renamedTo: "shop"})
	type test struct {
		given given
		plan  changes
		want  string
	}
	clusterstub.Run(t, map[string]test{
		"one stays":                          {nil, changes{destroy(one)}, ""},
		"all destroyed":                      {nil, changes{service("web", "web"), destroy(one), destroy(two)}, warns},
		"weight 0":                           {nil, changes{servers(groupChange{before: both, after: weights{1: 0, 2: 0}})}, warns},
		"unusable servers stay":              {given{st.Server(90), st.Drain(2), st.Weight(3, 0)}, changes{destroy(one)}, warns},
		"fails open":                         {given{st.Web(`"fail_open":{}`), st.Server(90)}, changes{destroy(both)}, ""},
		"already down":                       {given{st.Drain(1), st.Weight(2, 0), st.Server(90)}, changes{destroy(one)}, ""},
		"replacement is planned later":       {nil, changes{destroy(both), create(weights{3: 1})}, ""},
		"replacement without weight":         {nil, changes{destroy(both), create(weights{3: 0})}, warns},
		"unknown replacement":                {nil, changes{destroy(both), servers(groupChange{after: weights{}, unknown: true})}, ""},
		"another resource takes over":        {nil, changes{destroy(both), create(one)}, ""},
		"service is destroyed":               {nil, changes{destroy(both), service("web", "")}, ""},
		"service is renamed":                 {nil, changes{service("web", "shop"), servers(groupChange{before: both, after: both, renamedTo: "shop"})}, ""},
		"service passes on without servers":  {nil, changes{service("web", ""), service("", "shop"), destroy(both)}, warns},
		"service passes on with new servers": {nil, changes{createShop, fillShop, destroy(both)}, ""},
		"only the port passes on":            {nil, changes{ports(serviceChange{from: "web", to: "web", options: port81}), createShop, fillShop, destroy(both)}, warns},
		"replaced for an unknown service":    {nil, changes{servers(groupChange{before: both, replacedFor: "virtual_server"})}, outage},
		"replaced for another unknown":       {nil, changes{servers(groupChange{before: both, replacedFor: "address"})}, warns},
		"drains":                             {nil, changes{drain(1), drain(2), drain(2)}, "An Action Drains the Last Server of Virtual Server web"},
		"drain moves on":                     {given{st.Drain(1)}, changes{endDrain(1), drain(2)}, ""},
	}, func(t *testing.T, c test) {
		cluster, _ := clusterstub.New(t, st.Snapshot(st.State(c.given...), "vi"))
		p := NewPlan(cluster, &plan.State{})
		p.Refreshed()
		if got := warnings(t, p, soon, c.plan...); got != c.want {
			t.Errorf("%q, want %q", got, c.want)
		}
	})
}

func TestPlanWarnsOnceOfServersInUse(t *testing.T) {
	type test struct {
		service string
		// closed leaves the servers only inactive connections.
		closed bool
		gap    time.Duration
		plan   changes
		want   string
	}
	const first, pair = "web/10.0.0.1:80", "web/10.0.0.1:80 and web/10.0.0.2:80"
	clusterstub.Run(t, map[string]test{
		"one server":          {plan: changes{destroy(one)}, want: first},
		"closed connections":  {closed: true, plan: changes{destroy(one)}},
		"on additional ports": {service: `"additional_ports":["443"]`, closed: true, plan: changes{destroy(one)}},
		"UDP flows":           {service: `"protocol":"udp"`, closed: true, plan: changes{destroy(one)}, want: first},
		"no UDP flows":        {service: `"protocol":"udp"`, plan: changes{destroy(weights{3: 1})}},
		"no connections":      {plan: changes{destroy(weights{3: 1})}},
		"taken over":          {plan: changes{destroy(one), create(one)}},
		"unknown update":      {plan: changes{servers(groupChange{before: both, after: weights{}, unknown: true})}},
		"one warning for all": {plan: changes{destroy(one), destroy(two)}, want: pair},
		"group shrinks":       {plan: changes{servers(groupChange{before: both, after: two})}, want: first},
		"slow director":       {plan: changes{destroy(one), slowly(create(one))}},
		"unknown heir":        {plan: changes{destroy(one), servers(groupChange{after: weights{}, unknown: true})}, want: first},
		"late heir":           {gap: time.Minute, plan: changes{destroy(both), create(one), create(weights{3: 1})}, want: pair},
		"slow plan":           {gap: time.Minute, plan: changes{destroy(one), destroy(weights{2: 1, 3: 1})}, want: first},
	}, func(t *testing.T, c test) {
		d := st.State(st.Web(c.service), st.Server(3))
		cluster, directors := clusterstub.New(t, st.Snapshot(d, "vi"), st.Snapshot(d))
		web, busy := st.Status(d, st.Alive), spec.RealServerStatus{ActiveConnections: 1, InactiveConnections: 10}
		if c.closed {
			busy.ActiveConnections = 0
		}
		web.RealServers["10.0.0.1:80"], web.RealServers["10.0.0.2:80"] = busy, busy
		status := spec.Status{Version: "test", VirtualServers: map[string]spec.VirtualServerStatus{"web": web}}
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

func TestPlanWaitsOnlyWhileItsResultIsOpen(t *testing.T) {
	const pause = time.Second
	move := ports(serviceChange{from: "web", to: "web", options: port81})
	type test struct {
		plan []changes
		want time.Duration
	}
	clusterstub.Run(t, map[string]test{
		"service keeps its port":      {[]changes{{ports(serviceChange{from: "web", to: "web"})}, {movedServers}}, 0},
		"service leaves its port":     {[]changes{{move}}, pause},
		"second wait is half as long": {[]changes{{move}, {movedServers}}, pause + pause/2},
		"only the first server waits": {[]changes{{move}, {movedServers}, {movedServers}}, pause + pause/2},
		"last server leaves":          {[]changes{{destroy(both)}}, pause},
		"last server is replaced":     {[]changes{{destroy(both), create(weights{3: 1})}}, pollInterval},
	}, func(t *testing.T, c test) {
		cluster, _ := clusterstub.New(t, st.Snapshot(st.State(), "vi"))
		p, began := NewPlan(cluster, plan.NewState(pause)), time.Now()
		p.Refreshed()
		for _, together := range c.plan {
			run(t, p, time.Millisecond, together...)
		}
		if got := time.Since(began).Truncate(pollInterval); got != c.want {
			t.Errorf("the plan takes %s, want %s", got, c.want)
		}
	})
}
