package daemon

import (
	"context"
	"net/http"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/web"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/planned"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/report"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/system"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/relay"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// assembleAPI constructs the handlers.
func (a *assembler) assembleAPI(interceptors ...func(*httpapi.Config)) {
	s := a.sys
	director := director{a.reporter, a.admitter, a.applier}
	collectors := a.reporter.Collectors(s.Directors.Probe)

	api := httpapi.Config{
		Store:    s.Store,
		Degraded: s.Store.Degraded(),
		Events:   s.Events,
		Publish:  s.Events.Publish,
		Version:  s.Version,
		Log:      s.Log,

		// Status.
		Director:    director,
		Snapshots:   s.Snapshots,
		Facts:       s.Host.Facts,
		Connections: a.sys.Host.Connections,
		Table:       s.Balancer.Table,
		Collectors:  collectors,
		Warnings:    func() []string { return a.reporter.Warnings(report.Public).Strings() },

		// The cluster and its failovers.
		Partners:       partnerAPI{s.Partners, s},
		Revocations:    revocations{s},
		Serving:        s.Directors,
		Witness:        a.newProber().Probe,
		Review:         s.Waker(system.ReviewRequested),
		ReadPriorities: s.Priorities.Read,
		Election:       a.sharedElection(),
		ConnectionSync: s.Learner.Stream,
		Routers:        planned.NewRouters(s),
		Unfence:        s.Lineage.Lift,
		Anycast:        planned.NewAnycast(s),

		Neighbors: s.Reach.Neighborhood,

		// Writes.
		DecideDrain:     s.Maintenance.Decide,
		MoveFlows:       s.Balancer.MoveFlows,
		Admit:           a.admitter.Admit,
		RoutingWarnings: a.reporter.RoutingWarnings,
		SpecWarnings:    a.admitter.DryRunWarnings,
		ProbeVIPs:       s.Strangers.Preview,
		Writes:          a.writes,
		Undoing:         s.Settings.Undoing,
		MaxObjects:      s.MaxObjects,
		Discover: func(ctx context.Context, service string, rule *spec.Discovery) httpapi.Lookup {
			return s.Host.Sources.NewWrite(ctx, service, rule)
		},
		FirstServerWarnings: a.admitter.FirstServerWarnings,
	}
	for _, intercept := range interceptors {
		intercept(&api)
	}

	live := web.NewLive(s.Directors, httpserver.UntilShutdown)
	a.routes = sync.OnceValue(func() http.Handler { return live.Handler(httpapi.Routes(api)) })
	a.metrics = httpapi.MetricsHandler(director, collectors...)
}

// sharedElection implements httpapi.Config.Election. Concurrent requests share one read of the state machines.
func (a *assembler) sharedElection() func(ctx context.Context, prompt bool) (spec.Election, error) {
	var reads relay.SharedReads

	return func(ctx context.Context, prompt bool) (spec.Election, error) {
		if prompt {
			a.sys.Wake(system.ElectionPrompted)
		}
		return reads.Get(ctx, a.reporter.Election)
	}
}

// partnerAPI implements httpapi.Partners.
type partnerAPI struct {
	*peers.Directory
	sys *system.System
}

func (p partnerAPI) Tell(configured spec.Partners) error {
	defer p.sys.Wake(system.PartnersChanged)
	return p.Directory.Tell(configured)
}

func (p partnerAPI) Cluster(ctx context.Context) spec.Cluster { return p.sys.Directors.Report(ctx) }

// revocations implements httpapi.Revocations.
type revocations struct{ sys *system.System }

func (r revocations) Unfinished(ctx context.Context) spec.Warnings {
	return r.sys.Partners.UnfinishedRevocations(ctx, r.sys.Listeners.Tokens().Revoked())
}

func (r revocations) Accepted(hashes []string) []string {
	return r.sys.Listeners.Tokens().Accepted(hashes)
}
