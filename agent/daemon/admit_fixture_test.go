package daemon

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// backends simulates real servers: .2x respond to /v1, .3x to /v1 and /v2, and all others are dead. A script passes if
// its last argument is "pass". They have the VIP .100, and all others once anyVIP is set. They have no GRE tunnel.
type backends struct {
	anyVIP atomic.Bool
	outage atomic.Bool
	probes atomic.Int64
	// Checks of /slow count in slowProbes, and pass once slowPasses is set.
	slowProbes atomic.Int64
	slowPasses atomic.Bool
}

func (b *backends) Server(ctx context.Context, c probe.ServerCheck) error {
	b.probes.Add(1)
	if c.HTTP != nil && c.HTTP.Path == "/slow" {
		for b.slowProbes.Add(1); !b.slowPasses.Load() && ctx.Err() == nil; {
			goroutine.Sleep(ctx, time.Millisecond)
		}
		c.HTTP = new(*c.HTTP)
		c.HTTP.Path = "/v1"
	}
	switch generation := c.Server.Address.Addr().As4()[3] / 10; {
	case b.outage.Load(), generation != 2 && generation != 3:
		return errors.New("connection refused")
	case c.VIP.VIP.IsValid() && c.VIP.VIP.As4()[3] != 100 && !b.anyVIP.Load(), c.VIP.Tunnel.Type == spec.GRE:
		return spec.VIPError{Path: c.VIP}
	case c.Script != nil:
		return b.Script(ctx, spec.CheckScript{Command: c.Script.Command})
	case c.HTTP.Path == "/v1", c.HTTP.Path == "/v2" && generation == 3:
		return nil
	}
	return errors.New("status 404")
}

func (*backends) Script(ctx context.Context, s spec.CheckScript) error {
	goroutine.Sleep(ctx, 20*time.Millisecond) // so that a write can arrive before the first result
	if s.Command[len(s.Command)-1] != "pass" {
		return errors.New("exit status 1")
	}
	return nil
}

// watchedTable notices a write after which no live server has weight.
type watchedTable struct {
	*ipvs.Fake
	outages atomic.Int64
}

func (w *watchedTable) Apply(ctx context.Context, ops []ipvs.Op) (int, error) {
	writes, err := w.Fake.Apply(ctx, ops)
	if len(w.serving()) == 0 {
		w.outages.Add(1)
	}
	return writes, err
}

// serving returns the servers that have weight, sorted.
func (w *watchedTable) serving() (all servers) {
	w.Edit(func(table ipvs.Table) {
		for _, service := range table {
			for address, d := range service.Destinations {
				if d.Weight > 0 {
					all = append(all, address)
				}
			}
		}
	})

	slices.SortFunc(all, netip.AddrPort.Compare)
	return all
}

// servesWith reports whether exactly these servers have weight.
func (w *watchedTable) servesWith(want ...netip.AddrPort) bool {
	return slices.Equal(w.serving(), want)
}

// servingAgent is an active director that serves port 80 of initialVIP with oldA and oldB.
type servingAgent struct {
	*Agent
	t        *testing.T
	backends *backends
	table    *watchedTable
	links    *link.Memory
}

func startAgent(t *testing.T, state *store.Store, changes ...func(*servingAgent, *host.Host)) *servingAgent {
	t.Helper()
	a := &servingAgent{t: t, backends: &backends{}, table: &watchedTable{Fake: ipvs.NewFake()}}
	a.Agent = withDataplane(t, state, func(p *host.Host) {
		p.Table, p.Prober, a.links = a.table, a.backends, p.Links.(*link.Memory)
		for _, change := range changes {
			change(a, p)
		}
	})
	if !a.sys.Host.Forwards {
		a.sys.Verifier.Forwarding = a.sys.Settings.Forwarding
		a.sys.Verifier.ForwardsResponses = func(spec.Desired, string) bool { return a.sys.Settings.Forwards(spec.IPv4) }
	}
	begin(t, a.Agent)
	<-a.Started()
	return a
}

// newAgentWithoutVIP has no VRRP instance.
func newAgentWithoutVIP(t *testing.T, setup ...write) *servingAgent {
	t.Helper()
	a := startAgent(t, store.InMemory())
	a.accepts(putService(), putServer(oldA), putServer(oldB))
	a.awaitServing(oldA, oldB)
	a.accepts(putServer(oldB)) // waits until the status has caught up with the table
	a.accepts(setup...)
	return a
}

func newServingAgent(t *testing.T, setup ...write) *servingAgent {
	t.Helper()
	a := newAgentWithoutVIP(t)
	a.accepts(putInstance())
	a.await("the instance is active", func() bool { return a.sys.Engine.States()["web"] == spec.InstanceActive && a.holds(initialVIP) })
	a.accepts(setup...)
	a.table.outages.Store(0)
	return a
}

func (a *servingAgent) holds(vip string) bool {
	return strings.Contains(a.links.String(), vip+"/")
}

func (a *servingAgent) await(what string, condition func() bool) {
	a.t.Helper()
	for deadline := time.Now().Add(20 * time.Second); !condition(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			a.t.Fatalf("timed out until %s:\n%s\n%s", what, a.table, a.links)
		}
	}
}

func (a *servingAgent) awaitServing(want ...netip.AddrPort) {
	a.t.Helper()
	a.await(fmt.Sprintf("%q serve", want), func() bool { return a.table.servesWith(want...) })
}

// requestLatency gives consecutive requests different times, by which the agent orders plans.
const requestLatency = time.Microsecond

// verification is the value of the header Verify-Change.
type verification string

const (
	verified   verification = "true"
	unverified verification = "false"
)

func (a *servingAgent) request(method string, w write, verify verification) *httptest.ResponseRecorder {
	r := httptest.NewRequestWithContext(a.t.Context(), method, "/v1/"+w.path, strings.NewReader(w.body))
	r.Header.Set("Verify-Change", string(verify))
	r.Header.Set("Terraform-Workspace", "here")
	time.Sleep(requestLatency)
	response := httptest.NewRecorder()
	a.routes().ServeHTTP(response, r)
	return response
}

// send sends a verified write, and returns the reason of a regression or "".
func (a *servingAgent) send(w write) string {
	a.t.Helper()
	method := http.MethodPut
	if w.body == "" {
		method = http.MethodDelete
	}
	var problem spec.Problem
	if response := a.request(method, w, verified); response.Code >= 300 {
		if err := spec.DecodeAnswer(response.Body, &problem); err != nil || problem.Type != spec.ProblemRegression {
			a.t.Errorf("%v: %+v, %v", w, problem, err)
		}
	}
	return problem.Detail
}

func (a *servingAgent) accepts(writes ...write) {
	a.t.Helper()
	for _, w := range writes {
		if reason := a.send(w); reason != "" {
			a.t.Fatalf("%v was rejected: %s", w, reason)
		}
	}
}

// plan announces an edit.
func (a *servingAgent) plan(id string, edit spec.PlannedEdit) {
	a.t.Helper()
	note := a.planNote(spec.PlanIntent{Plan: id, Workspace: "here"}, edit)
	if response := a.request(http.MethodPost, note, unverified); response.Code != http.StatusOK {
		a.t.Fatal(response.Body)
	}
}

func (a *servingAgent) staged() bool {
	return !a.reporter.Status(a.t.Context()).VirtualServers["web"].StagedUntil.IsZero()
}

func (a *servingAgent) wantNoOutage() {
	a.t.Helper()
	if a.table.outages.Load() > 0 {
		a.t.Error("the table had no server with weight for a while")
	}
}

// orders returns every permutation.
func orders(writes ...write) (all [][]write) {
	if len(writes) <= 1 {
		return [][]write{writes}
	}
	for i, first := range writes {
		for _, rest := range orders(slices.Concat(writes[:i], writes[i+1:])...) {
			all = append(all, append([]write{first}, rest...))
		}
	}
	return all
}
