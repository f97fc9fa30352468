package httpapi

import (
	"context"
	"iter"
	"log/slog"
	"net/netip"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/confirm"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/trial"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/witness"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/vipprobe"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/event"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/snapshot"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// config returns a complete Config: a director without partners that admits every write and has no warnings. A test
// replaces the parts that it is about.
func (f *fixture) config() Config {
	events := event.New(3, 0)
	desired := func() spec.Desired { return f.store.Desired() } // a test may replace the store

	return Config{
		Version: "test",
		Log:     slog.New(slog.DiscardHandler),

		Store:    f.store,
		Director: f,
		Events:   events,
		Publish:  events.Publish,

		Snapshots: &snapshot.Cache{
			Status: f.Status, Desired: desired, Events: events.Status, Partners: noPartners{}.Told,
			JustWritten: func() []spec.Subject { return nil },
		},
		Facts:       func() (spec.Facts, error) { return spec.Facts{}, nil },
		Connections: func() iter.Seq[conntable.Entry] { return slices.Values([]conntable.Entry(nil)) },
		Table:       func(context.Context) (spec.IPVSTable, error) { return spec.IPVSTable{}, nil },
		Warnings:    func() []string { return nil },

		Partners:       noPartners{},
		Revocations:    noPartners{},
		Serving:        noPartners{},
		Witness:        func(context.Context, spec.WitnessRequest) spec.WitnessReport { return spec.WitnessReport{} },
		Review:         func() {},
		ReadPriorities: func(context.Context) {},
		Election:       func(context.Context, bool) (spec.Election, error) { return spec.Election{}, nil },
		ConnectionSync: func() (*connsync.Stream, error) { return nil, connsync.ErrNotOffered },
		Neighbors:      func(context.Context) (spec.Neighborhood, error) { return spec.Neighborhood{}, nil },
		Routers:        noRouters{},
		Unfence:        func(string) []string { return nil },
		Anycast:        noRouters{},

		DecideDrain: func(_ spec.ServerKey, _ bool, request func() error) error { return request() },
		MoveFlows:   func(context.Context, spec.ServerKey) error { return nil },

		Admit:               func(context.Context, trial.Write) (trial.Admission, error) { return trial.Admission{}, nil },
		Writes:              confirm.New(noTraffic{desired}),
		Undoing:             func() func() { return func() {} },
		MaxObjects:          func() int { return 0 },
		Discover:            func(context.Context, string, *spec.Discovery) Lookup { return noLookup{} },
		RoutingWarnings:     func(string) spec.Warnings { return nil },
		FirstServerWarnings: func(context.Context, string) spec.Warnings { return nil },
		SpecWarnings:        func(any) spec.Warnings { return nil },
		ProbeVIPs:           func(context.Context, spec.VRRPInstance) spec.Warnings { return nil },
	}
}

func TestFakeConfigIsComplete(t *testing.T) {
	t.Parallel()
	config := reflect.ValueOf(newUnstartedFixture().config())
	for field, value := range config.Fields() {
		if isData := field.Name == "Degraded" || field.Name == "Collectors"; value.IsZero() && !isData {
			t.Errorf("the fake has no %s", field.Name)
		}
	}
}

// noPartners is a cluster of one director, which serves all that it has.
type noPartners struct{}

func (noPartners) Told() spec.Partners                      { return spec.Partners{} }
func (noPartners) Tell(spec.Partners) error                 { return nil }
func (noPartners) Cluster(context.Context) spec.Cluster     { return spec.Cluster{} }
func (noPartners) Unfinished(context.Context) spec.Warnings { return nil }
func (noPartners) Accepted([]string) []string               { return nil }

func (p noPartners) Probe(ctx context.Context) (*spec.Serving, error) { return p.Serving(ctx) }

func (noPartners) Serving(context.Context) (*spec.Serving, error) {
	return &spec.Serving{Services: map[string]spec.ServiceVerdict{"web": {Served: spec.Answer{Verdict: spec.VerdictYes}}}}, nil
}

// noRouters accepts every failover and hold.
type noRouters struct{}

func (noRouters) Failover(context.Context, string) error { return nil }
func (noRouters) EndFailover(string) error               { return nil }
func (noRouters) Hold(string, time.Duration) error       { return nil }
func (noRouters) EndHold(string)                         {}

// noTraffic is a confirm.Director on which no write can do harm.
type noTraffic struct{ desired func() spec.Desired }

func (n noTraffic) Desired() spec.Desired                             { return n.desired() }
func (noTraffic) NextHop(_, _ netip.Addr) (vipprobe.Hop, bool)        { return vipprobe.Hop{}, false }
func (noTraffic) Responds(context.Context, vipprobe.Hop) bool         { return true }
func (noTraffic) Lost(context.Context, witness.Baseline) string       { return "" }
func (noTraffic) Traffic() ([]confirm.Flow, []netip.AddrPort)         { return nil, nil }
func (noTraffic) Instance(string) spec.VRRPInstanceState              { return spec.VRRPInstanceState{} }
func (noTraffic) AwaitElection(context.Context, string)               {}
func (noTraffic) Settle()                                             {}
func (noTraffic) TryServers(context.Context, []spec.ServerKey) string { return "" }
func (noTraffic) Publish(...spec.Event)                               {}

func (noTraffic) Before(_ context.Context, _ witness.Scope, b witness.Baseline) (witness.Baseline, string) {
	return b, ""
}
