package provider

import (
	"cmp"
	"context"
	"fmt"
	"iter"
	"log/slog"
	"maps"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// testDirector is a director with the agent's real API and a fake machine, which refuses, drifts and fails on request.
type testDirector struct {
	name   string
	url    string
	store  *store.Store
	server *httptest.Server
	// events has an event for each change of the fake machine, as an agent publishes them, so that no old snapshot is
	// used.
	events *event.Log

	// log has the requests to all directors of the test.
	log *requestLog

	mu         sync.Mutex
	drift      []spec.Drift
	states     map[string]spec.InstanceState
	failedOver string
	anycast    spec.AnycastState // of all anycast addresses; "" is advertised
	priority   int               // effective, of all instances
	scripts    map[string]spec.CheckScriptStatus
	warning    string
	oddity     string // of the adverts that all instances receive; "" if there are none
	adverts    uint64
	// addresses are the machine's own, and serviceWarnings those of virtual servers.
	addresses       []netip.Addr
	serviceWarnings spec.Warnings
	serviceState    spec.VirtualServerState // of all virtual servers
	ownWarnings     []string                // of the director itself, without codes as from an older agent
	foreign         map[string]spec.KernelService
	servers         map[string]spec.RealServerStatus // by address
	refusal         spec.FieldErrors
	planWarning     spec.Warnings
	fault           func(w http.ResponseWriter, r *http.Request) (handled bool)
	answered        func() // after each request
	requests        []string

	busy atomic.Bool // connections of real servers do not end
}

// newDirectors starts a director for each name.
func newDirectors(t *testing.T, names ...string) map[string]*testDirector {
	t.Helper()
	directors, all := map[string]*testDirector{}, &requestLog{}
	for _, name := range names {
		d := &testDirector{name: name, foreign: map[string]spec.KernelService{}, store: store.InMemory(),
			events: event.New(1, 0), log: all}
		api := httpapi.Handler(httpapi.Config{
			Store: d.store, Director: d, Routers: testRouters{d}, Anycast: testRouters{d}, Table: d.ipvsTable, SpecWarnings: d.planWarnings,
			Events: d.events, Version: "test", Log: slog.New(slog.DiscardHandler),
		})
		d.server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			all.add(name + " " + r.Method + " " + r.URL.RequestURI())
			d.mu.Lock()
			d.requests = append(d.requests, r.Method+" "+r.URL.RequestURI())
			fault, answered := d.fault, d.answered
			d.mu.Unlock()
			if fault == nil || !fault(w, r) {
				api.ServeHTTP(w, r)
			}
			if answered != nil {
				answered()
			}
		}))
		t.Cleanup(func() { d.server.CloseClientConnections(); d.server.Close() })
		d.url = d.server.URL
		directors[name] = d
	}
	return directors
}

// Check returns the refusal that the test has set.
func (d *testDirector) Check(context.Context, any) spec.FieldErrors {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.refusal
}

// planWarnings returns the warning that the test has set.
func (d *testDirector) planWarnings(any) spec.Warnings {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.planWarning
}

func (d *testDirector) setPlanWarning(warnings ...spec.Warning) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.planWarning = warnings
}

// Apply repairs all drift, and finishes drains unless the test keeps connections open.
func (d *testDirector) Apply(context.Context, spec.Kind, string) error {
	d.setDrift()
	if d.busy.Load() {
		return nil
	}
	return d.endRemovals()
}

func (d *testDirector) endRemovals() error {
	_, err := d.store.Update(func(desired spec.Desired) (changes []spec.Change, _ error) {
		for key, drain := range desired.Drains.All() {
			if drain.Removes() {
				changes = append(changes, spec.Change{Kind: spec.KindDrain, Key: key.String()})
			}
		}
		return append(changes, desired.DeleteEmptied(changes)...), nil
	})
	return err
}

// Ready always succeeds.
func (d *testDirector) Ready() error { return nil }

func (d *testDirector) Refresh(context.Context) {}

// StatusOf returns the whole status.
func (d *testDirector) StatusOf(ctx context.Context, _ spec.Kind, _ string) spec.Status {
	return d.Status(ctx)
}

// Measure returns the whole status, too.
func (d *testDirector) Measure(ctx context.Context) (spec.Status, iter.Seq2[string, spec.VirtualServerStatus]) {
	s := d.Status(ctx)
	return s, maps.All(s.VirtualServers)
}

// Status returns the drift and the states that the test has set.
func (d *testDirector) Status(context.Context) spec.Status {
	d.mu.Lock()
	defer d.mu.Unlock()
	instances := map[string]spec.VRRPInstanceStatus{}
	for name, state := range d.states {
		instances[name] = spec.VRRPInstanceStatus{VRRPInstanceState: spec.VRRPInstanceState{State: state,
			Failover: name == d.failedOver, Reason: faults[state], EffectivePriority: d.priority}}
		if d.warning != "" {
			instances[name] = spec.VRRPInstanceStatus{VRRPInstanceState: instances[name].VRRPInstanceState,
				WarningFields: spec.Warnings{{Code: spec.WarningOtherRouters, Message: d.warning}}.Fields()}
		}
		if s := instances[name]; d.oddity != "" {
			d.adverts++
			s.ActiveRouter, s.AdvertsReceived, s.Oddities = "192.0.2.11", d.adverts, map[string]uint64{d.oddity: d.adverts}
			instances[name] = s
		}
	}
	services := map[string]spec.VirtualServerStatus{}
	desired := d.store.Desired()
	for name := range desired.VirtualServers {
		services[name] = spec.VirtualServerStatus{RealServers: map[string]spec.RealServerStatus{},
			VirtualServerState: d.serviceState, WarningFields: d.serviceWarnings.Fields()}
	}
	for key := range desired.RealServers.All() {
		services[key.VirtualServer].RealServers[key.Address.String()] = d.servers[key.Address.String()]
	}
	for key, drain := range desired.Drains.All() {
		if services[key.VirtualServer].RealServers == nil {
			continue // its service is gone
		}
		is := d.servers[key.Address.String()]
		is.Drain, is.ConnectionsLeft = drain.State(), is.ActiveConnections
		services[key.VirtualServer].RealServers[key.Address.String()] = is
	}
	anycast := spec.AnycastStatus{AnycastAddresses: map[string]spec.AnycastAddressState{}, BGPPeers: map[string]spec.BGPPeerState{}}
	for name := range desired.AnycastAddresses {
		anycast.AnycastAddresses[name] = spec.AnycastAddressState{State: cmp.Or(d.anycast, spec.AnycastAdvertised), Reason: "the test says so"}
	}
	for name := range desired.BGPPeers {
		anycast.BGPPeers[name] = spec.BGPPeerState{State: spec.PeerEstablished}
	}
	return spec.Status{Name: d.name, Version: "test", Dataplane: "memory", AnycastStatus: anycast, WarningFields: spec.WarningFields{Warnings: d.ownWarnings}, VRRPInstances: instances, Addresses: d.addresses,
		VirtualServers: services, CheckScripts: maps.Clone(d.scripts), Drift: slices.Clone(d.drift)}
}

// faults has the reasons of states.
var faults = map[spec.InstanceState]string{spec.InstanceFault: "eth0 is down"}

// ipvsTable returns the services that the test has set.
func (d *testDirector) ipvsTable(context.Context) (spec.IPVSTable, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	return spec.IPVSTable{Services: maps.Clone(d.foreign)}, nil
}

// setConnections sets how many connections healthy servers have, by address.
func (d *testDirector) setConnections(connections map[string]uint64) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.servers = map[string]spec.RealServerStatus{}
	for address, n := range connections {
		d.servers[address] = spec.RealServerStatus{RealServerState: spec.RealServerState{Healthy: true}, ActiveConnections: n}
	}
	d.events.Publish(spec.Event{Type: spec.EventStateChanged})
}

// setForeign sets services that the agent does not manage.
func (d *testDirector) setForeign(services map[string]spec.KernelService) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.foreign = services
}

// setFailedOver marks an instance as failed over.
func (d *testDirector) setFailedOver(instance string) {
	d.setState(instance, spec.InstanceBackup)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.failedOver = instance
	d.events.Publish(spec.Event{Type: spec.EventFailoverBegun})
}

// setState sets the state of an instance.
func (d *testDirector) setState(instance string, state spec.InstanceState) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.states = map[string]spec.InstanceState{instance: state}
	d.events.Publish(spec.Event{Type: spec.EventStateChanged})
}

// setAnycast sets the state of all anycast addresses.
func (d *testDirector) setAnycast(state spec.AnycastState) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.anycast = state
	d.events.Publish(spec.Event{Type: spec.EventStateChanged})
}

// setScript sets the state of a check script.
func (d *testDirector) setScript(name string, state spec.CheckScriptState) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.scripts = map[string]spec.CheckScriptStatus{name: {CheckScriptState: state}}
	d.events.Publish(spec.Event{Type: spec.EventStateChanged})
}

// setWarning makes an instance active, with a warning about another router.
func (d *testDirector) setWarning(instance, warning string) {
	d.setState(instance, spec.InstanceActive)
	d.mu.Lock()
	defer d.mu.Unlock()
	d.warning = warning
	d.events.Publish(spec.Event{Type: spec.EventOdditySeen})
}

func (d *testDirector) setDrift(drift ...spec.Drift) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.drift = drift
	d.events.Publish(spec.Event{Type: spec.EventDriftNoticed})
}

func (d *testDirector) setRefusal(errs ...spec.FieldError) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.refusal = errs
}

// setFault lets a function answer requests before the API; nil removes it.
func (d *testDirector) setFault(fault func(w http.ResponseWriter, r *http.Request) bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.fault = fault
}

// hangUp closes the connection without an answer.
func hangUp(w http.ResponseWriter, _ *http.Request) bool {
	connection, _, err := w.(http.Hijacker).Hijack()
	if err == nil {
		_ = connection.Close()
	}
	return true
}

// hangUpOnWrites closes the connection of requests that change something.
func hangUpOnWrites(w http.ResponseWriter, r *http.Request) bool {
	if r.Method == http.MethodGet || r.URL.Query().Get("dry_run") == "true" || r.URL.Path == "/v1/plan-notes" {
		return false
	}
	return hangUp(w, r)
}

// change stores a value as another client would; nil deletes the object.
func (d *testDirector) change(kind spec.Kind, key string, value any) {
	_, err := d.store.Update(func(desired spec.Desired) ([]spec.Change, error) {
		if kind == spec.KindRealServerGroup {
			if group, ok := value.(spec.RealServerGroup); ok {
				return desired.PutGroup(key, group, time.Now()), nil
			}
			return desired.RemoveGroup(key, new(spec.Duration), time.Now()), nil
		}
		return []spec.Change{{Kind: kind, Key: key, Value: value}}, nil
	})
	if err != nil {
		panic(err) // the test passed a value of another kind
	}
}

// takeRequests returns the requests since the last call with this prefix.
func (d *testDirector) takeRequests(prefix string) []string {
	d.mu.Lock()
	defer d.mu.Unlock()
	requests := slices.DeleteFunc(d.requests, func(r string) bool { return !strings.HasPrefix(r, prefix) })
	d.requests = nil
	return requests
}

// wantNoWrites fails the test if a director was asked to change anything.
func wantNoWrites(t *testing.T, directors map[string]*testDirector) {
	t.Helper()
	for name, d := range directors {
		requests := d.takeRequests("")
		if len(requests) == 0 {
			t.Errorf("%s was not even asked", name)
		}
		for _, r := range requests {
			if !strings.HasPrefix(r, "GET ") && !strings.HasSuffix(r, "dry_run=true") && r != "POST /v1/plan-notes" {
				t.Errorf("%s was told to change something: %s", name, r)
			}
		}
	}
}

// providerBlock returns a provider block for these directors, with more lines.
func providerBlock(directors map[string]*testDirector, more ...string) string {
	var b strings.Builder
	b.WriteString("provider \"lvs\" {\n  directors = {\n")
	for name, d := range directors {
		fmt.Fprintf(&b, "    %s = { endpoint = %q }\n", name, d.url)
	}
	b.WriteString("  }\n  " + strings.Join(more, "\n  ") + "\n}\n")
	return b.String()
}

// testRouters refuses a hold of an active instance.
type testRouters struct{ *testDirector }

// Failover does nothing.
func (testRouters) Failover(context.Context, string) error { return nil }

// EndFailover does nothing.
func (testRouters) EndFailover(string) error { return nil }

// Hold fails for an active instance.
func (r testRouters) Hold(name string, _ time.Duration) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.states[name] == spec.InstanceActive {
		return &httpapi.Conflict{Reason: "it is active here"}
	}
	return nil
}

// EndHold does nothing.
func (testRouters) EndHold(string) {}
