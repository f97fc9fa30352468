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

// servers plans a group. Its arguments are JSON objects, or "" if it does not exist.
func servers(service, before, after string, known bool) resource {
	return func(ctx context.Context, p *Plan, snapshots map[string]*spec.Snapshot) diag.Diagnostics {
		type group = spec.RealServerGroup
		c := Change[group]{Key: service, Snapshots: snapshots, Before: map[string]Present[group]{}, After: map[string]group{}}
		for d := range snapshots {
			if before != "" {
				c.Before[d] = Present[group]{"web", st.Decode[group](`"servers":` + before)}
			}
			if after != "" {
				c.After[d] = st.Decode[group](`"servers":` + after)
			}
		}
		return p.AddServers(ctx, c, known)
	}
}

func destroy(before string) resource { return servers("web", before, "", true) }
func create(after string) resource   { return servers("web", "", after, true) }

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

func drain(n byte, drains bool) resource {
	return func(_ context.Context, p *Plan, snapshots map[string]*spec.Snapshot) diag.Diagnostics {
		return p.AddMaintenance(snapshots, spec.ServerKey{VirtualServer: "web", Address: st.Address(n)}, drains)
	}
}

// warnings starts each resource a gap after the previous one, and returns the summaries.
func warnings(t *testing.T, p *Plan, gap time.Duration, resources ...resource) string {
	var running sync.WaitGroup
	snapshots, results := p.Cluster().CurrentSnapshots(t.Context()), make([]diag.Diagnostics, len(resources))
	for i, planOne := range resources {
		running.Go(func() { results[i] = planOne(t.Context(), p, snapshots) })
		time.Sleep(gap)
	}
	running.Wait()
	var summaries []string
	for _, d := range slices.Concat(results...) {
		summaries = append(summaries, strings.TrimPrefix(d.Summary(), "This Plan Drains "))
	}
	return strings.Join(summaries, "; ")
}

const (
	one, two, both = `{"@1":{}}`, `{"@2":{}}`, `{"@1":{},"@2":{}}`
	soon           = 100 * time.Millisecond
)

type changes = []resource

func TestPlanWarnsOnceIfAServiceLosesItsLastServer(t *testing.T) {
	const warns = "Virtual Server web Loses Its Last Server"
	type given = []spec.Change
	type test struct {
		given given
		plan  changes
		want  string
	}
	clusterstub.Run(t, map[string]test{
		"one stays":                         {nil, changes{destroy(one)}, ""},
		"all destroyed":                     {nil, changes{service("web", "web"), destroy(one), destroy(two)}, warns},
		"weight 0":                          {nil, changes{servers("web", both, `{"@1":{"weight":0},"@2":{"weight":0}}`, true)}, warns},
		"unusable servers stay":             {given{st.Server(90), st.Drain(2), st.Weight(3, 0)}, changes{destroy(one)}, warns},
		"fails open":                        {given{st.Web(`"fail_open":{}`), st.Server(90)}, changes{destroy(both)}, ""},
		"already down":                      {given{st.Drain(1), st.Weight(2, 0), st.Server(90)}, changes{destroy(one)}, ""},
		"replacement is planned later":      {nil, changes{destroy(both), create(`{"@3":{}}`)}, ""},
		"replacement without weight":        {nil, changes{destroy(both), create(`{"@3":{"weight":0}}`)}, warns},
		"unknown replacement":               {nil, changes{destroy(both), servers("web", "", "{}", false)}, ""},
		"another resource takes over":       {nil, changes{destroy(both), create(one)}, ""},
		"service is destroyed":              {nil, changes{destroy(both), service("web", "")}, ""},
		"service is renamed":                {nil, changes{service("web", "shop"), servers("shop", both, both, true)}, ""},
		"service passes on without servers": {nil, changes{service("web", ""), service("", "shop"), destroy(both)}, warns},
		"drains":                            {nil, changes{drain(1, true), drain(2, true), drain(2, true)}, warns},
		"drain moves on":                    {given{st.Drain(1)}, changes{drain(1, false), drain(2, true)}, ""},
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
		gap                time.Duration
		plan               changes
		want               string
	}
	clusterstub.Run(t, map[string]test{
		"pair":                 {plan: changes{destroy(one)}, want: "Server web/10.0.0.1:80 With 1 Connection"},
		"two active":           {bothActive: true, plan: changes{destroy(one)}, want: "Server web/10.0.0.1:80 With 2 Connections"},
		"two active with sync": {bothActive: true, synced: true, plan: changes{destroy(one)}, want: "Server web/10.0.0.1:80 With 1 Connection"},
		"UDP flows":            {service: `"protocol":"udp"`, plan: changes{destroy(one)}, want: "Server web/10.0.0.1:80 With 11 Connections"},
		"no connections":       {plan: changes{destroy(`{"@3":{}}`)}},
		"taken over":           {plan: changes{destroy(one), create(one)}},
		"unknown update":       {plan: changes{servers("web", both, "{}", false)}},
		"one warning for all":  {plan: changes{destroy(one), destroy(two)}, want: "2 Servers With 2 Connections"},
		"slow plan": {gap: time.Minute, plan: changes{destroy(one), destroy(`{"@2":{},"@3":{}}`)},
			want: "Server web/10.0.0.1:80 With 1 Connection; 2 More Servers (3 in Total) With 1 Connection"},
	}, func(t *testing.T, c test) {
		d := st.State(st.Web(c.service), st.Server(3))
		cluster, directors := clusterstub.New(t, st.Snapshot(d, "vi"), st.Snapshot(d, st.Flags(map[string]bool{"vi": c.bothActive})))
		web, busy := st.Status(d, st.Alive), spec.RealServerStatus{ActiveConnections: 1, InactiveConnections: 10}
		web.RealServers["10.0.0.1:80"], web.RealServers["10.0.0.2:80"] = busy, busy
		status := spec.Status{Version: "test", VirtualServers: map[string]spec.VirtualServerStatus{"web": web}}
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
