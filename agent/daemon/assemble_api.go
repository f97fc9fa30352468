package daemon

import (
	"context"
	"net/http"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/web"
	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/report"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/peers"
	"github.com/lvs-director/terraform-provider-lvs/agent/evidence/witness"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/relay"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/succession"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// assembleAPI constructs the handlers.
func (a *Agent) assembleAPI(interceptors ...func(*httpapi.Config)) {
	s := a.sys
	collectors := a.reporter.Collectors(a.directors.Probe)

	api := httpapi.Config{
		Store:    s.Store,
		History:  s.Store,
		Degraded: s.Store.Degraded(),
		Events:   s.Events,
		Publish:  s.Events.Publish,
		Version:  s.Version,
		Log:      s.Log,

		// Status.
		Director:    a,
		Snapshots:   a.snapshots,
		Facts:       s.Host.Facts,
		Connections: s.Host.Connections,
		Table:       s.Balancer.Table,
		Collectors:  collectors,
		Warnings:    func() []string { return a.reporter.Warnings(report.Public).Strings() },

		// The cluster and its failovers.
		Partners:       partnerAPI{s.Partners, a.directors, s.Witness, s.Arbiter, s.Relay},
		Revocations:    revocations{a},
		Serving:        a.directors,
		Witness:        a.newProber().Probe,
		Review:         s.Review,
		ReadPriorities: s.Priorities.Read,
		Election:       a.election,
		Routers:        routers{a},
		Unfence:        s.Lineage.Lift,
		Anycast:        anycast{a},

		Neighbors: s.Reach.Neighborhood,

		// Writes.
		Admit:           a.admitter.Admit,
		RoutingWarnings: a.reporter.RoutingWarnings,
		SpecWarnings:    a.admitter.DryRunWarnings,
		ProbeVIPs:       s.Strangers.Preview,
		Writes:          a.writes,
		Undoing:         a.sys.Settings.Undoing,
		MaxObjects:      s.MaxObjects,
		Discover: func(ctx context.Context, service string, rule *spec.Discovery) httpapi.Lookup {
			return s.Host.Sources.NewWrite(ctx, service, rule)
		},
		FirstServerWarnings: a.admitter.FirstServerWarnings,
	}
	for _, intercept := range interceptors {
		intercept(&api)
	}

	live := web.NewLive(a.directors, httpapi.UntilShutdown)
	a.routes = sync.OnceValue(func() http.Handler { return live.Handler(httpapi.Routes(api)) })
	a.metrics = httpapi.MetricsHandler(a, collectors...)
}

// election implements httpapi.Config.Election.
func (a *Agent) election(ctx context.Context, prompt bool) (spec.Election, error) {
	if prompt {
		a.sys.Relay.Prompt()
	}
	return a.elections.Get(ctx, a.reporter.Election)
}

// partnerAPI implements httpapi.Partners.
type partnerAPI struct {
	*peers.Directory
	reader  *peers.Reader
	witness *witness.Witness
	arbiter *succession.Arbiter
	relay   *relay.Relay
}

func (p partnerAPI) Tell(configured spec.Partners) error {
	defer p.witness.Trigger()
	defer p.arbiter.Trigger()
	defer p.relay.Doubt()
	return p.Directory.Tell(configured)
}

func (p partnerAPI) Cluster(ctx context.Context) spec.Cluster { return p.reader.Report(ctx) }

// revocations implements httpapi.Revocations.
type revocations struct{ *Agent }

func (r revocations) Unfinished(ctx context.Context) spec.Warnings {
	return r.sys.Partners.UnfinishedRevocations(ctx, r.sys.Listeners.Tokens().Revoked())
}

func (r revocations) Accepted(hashes []string) []string {
	return r.sys.Listeners.Tokens().Accepted(hashes)
}
