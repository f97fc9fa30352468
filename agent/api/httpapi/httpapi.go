// Package httpapi has the routes of the agent's API, and defines which scope each requires. A write validates and stores its
// object, has the director apply it, and responds with the state that was read back.
//
// It uses the types of internal/spec. Applying and storing the desired state are behind the interfaces Director and
// Store. Sockets and TLS belong to the package httpserver, and credentials to auth.
package httpapi

import (
	"context"
	"encoding/json/v2"
	"errors"
	"fmt"
	"io"
	"iter"
	"log/slog"
	"net/http"
	"reflect"
	"strings"
	"syscall"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/limits"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/problem"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/confirm"
	"github.com/lvs-director/terraform-provider-lvs/agent/change/trial"
	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/snapshot"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// openAPIPath is the path of the OpenAPI document, without the .json extension.
const openAPIPath = "/v1/openapi"

// MaxBody bounds the body of a request, in bytes.
const MaxBody = 1 << 20

// Store keeps the desired state.
type Store interface {
	Desired() spec.Desired
	// Update stores all of the changes that decide returns, or none.
	Update(decide func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error)
	// UpdateAs is Update with the author that the history records.
	UpdateAs(author spec.Author, decide func(spec.Desired) ([]spec.Change, error)) (spec.Desired, error)
	History(spec.HistoryFilter) (spec.History, error)
	// Sync returns when a write that changes nothing has reached the disk.
	Sync() error
	// Backup writes a copy of everything that is stored.
	Backup(w io.Writer) error
}

// Director applies the stored state to the host.
type Director interface {
	// Check reports the fields that this host cannot support. v is the spec of any kind.
	Check(ctx context.Context, v any) spec.FieldErrors
	// Apply reconciles the host with the stored state, and returns after the kernel was read back. An error concerns only
	// the object of that kind and key; see spec.Change.
	Apply(ctx context.Context, kind spec.Kind, key string) error
	// Status returns the current status.
	Status(ctx context.Context) spec.Status
	Measured
	// Refresh rereads the kernel's state, unless it was read very recently.
	Refresh(ctx context.Context)
	// StatusOf returns the status of one object as last read from the kernel. After Apply, that is the state that Apply read back.
	StatusOf(ctx context.Context, kind spec.Kind, key string) spec.Status
	// Ready returns why the director is not ready, or nil.
	Ready() error
}

// Config is what the routes depend on. Every dependency is required.
type Config struct {
	Version string
	Log     *slog.Logger

	Store Store
	// Degraded is the reason why the desired state is not known. It is nil on a director that has its state.
	Degraded error
	Director Director
	// Events has the latest events.
	Events Events
	// Publish receives the events of requests that store nothing.
	Publish func(...spec.Event)

	// Snapshots is shared with the director's own readers.
	Snapshots *snapshot.Cache
	// Facts returns facts about the host.
	Facts func() (spec.Facts, error)
	// Connections reads the kernel's connection table.
	Connections func() iter.Seq[conntable.Entry]
	// Table returns the kernel's IPVS table.
	Table func(context.Context) (spec.IPVSTable, error)
	// Collectors are served on /metrics in addition to the status metrics.
	Collectors []prometheus.Collector
	// Warnings returns the lines that /readyz shows without authentication.
	Warnings func() []string

	// Partners are the other directors of the cluster.
	Partners Partners
	// Revocations compares revoked tokens with the partners.
	Revocations Revocations
	// Serving judges the cluster's services.
	Serving Serving
	// Witness probes the VIPs of other directors.
	Witness func(context.Context, spec.WitnessRequest) spec.WitnessReport
	// Review has this director compare itself with the others. It must not block.
	Review func()
	// ReadPriorities returns when this director knows the priorities that the others plan.
	ReadPriorities func(context.Context)
	// Election returns this director's part in the VRRP elections. With prompt, it also reads the partners.
	Election func(ctx context.Context, prompt bool) (spec.Election, error)
	// ConnectionSync opens the stream of derived connection sync.
	ConnectionSync func() (*connsync.Stream, error)
	// Neighbors probes this director's routers.
	Neighbors func(context.Context) (spec.Neighborhood, error)
	// Routers controls the VRRP instances.
	Routers Routers
	// Unfence ends the verdicts on an instance's superseded databases, and returns their check scripts.
	Unfence func(instance string) (scripts []string)
	// Anycast controls the failover of anycast addresses.
	Anycast Failovers

	// DecideDrain runs a request that begins or ends the maintenance of a real server. With forAll, a partner that misses it copies it.
	DecideDrain func(key spec.ServerKey, forAll bool, request func() error) error
	// MoveFlows takes a drained real server out of the IPVS table. The error is a spec.FlowsStayError if its flows cannot move.
	MoveFlows func(context.Context, spec.ServerKey) error

	// Admit decides about each write before it is stored.
	Admit func(context.Context, trial.Write) (trial.Admission, error)
	// Writes confirms verified writes or rolls them back.
	Writes *confirm.Writes
	// Undoing is called before a write is reversed, and done once that is applied. It separates the reversal from the
	// removal of a setting, which leaves some sysctls on.
	Undoing func() (done func())
	// MaxObjects returns how many objects the director may keep; 0 means no limit.
	MaxObjects func() int
	// Discover finds the servers of a group with discovery.
	Discover Discover
	// RoutingWarnings returns the virtual routes and rules that a stored instance cannot install.
	RoutingWarnings func(instance string) spec.Warnings
	// FirstServerWarnings returns why a virtual server cannot forward to its first real servers, once they are stored.
	FirstServerWarnings func(ctx context.Context, service string) spec.Warnings
	// SpecWarnings returns the warnings of a dry run that depend on this host. v is as for Director.Check.
	SpecWarnings func(v any) spec.Warnings
	// ProbeVIPs returns the warnings of a dry run that need probes of the network.
	ProbeVIPs func(context.Context, spec.VRRPInstance) spec.Warnings
}

// api holds what the handlers share.
type api struct {
	config Config
	// These are the parts of config that most handlers use.
	store     Store
	director  Director
	snapshots *snapshot.Cache
	log       *slog.Logger

	waiters  waiters
	requests requestEvents
	// capacity is accessed only within Store.Update.
	capacity capacity
}

// Routes returns the API without authentication.
func Routes(c Config) http.Handler {
	a := &api{
		config:    c,
		store:     c.Store,
		director:  c.Director,
		snapshots: c.Snapshots,
		log:       c.Log,
		waiters:   newWaiters(),
		requests:  requestEvents{publish: c.Publish},
	}

	mux := http.NewServeMux()
	register(humago.New(mux, withoutDocument(humaConfig(c.Version))), a)
	serveOpenAPI(mux, a)
	mux.Handle("GET /metrics", MetricsHandler(c.Director, c.Collectors...))
	mux.HandleFunc("/", func(w http.ResponseWriter, r *http.Request) { notFound(mux, w, r) })

	budget := limits.NewMemoryBudget()
	guarded := &bodyGuard{routes: mux, budget: budget, maxServers: a.maxServers}
	return rejectWhileDegraded(c.Degraded, queueReads(budget, a.store, guarded))
}

// register adds the operations. It has no other effect, because it runs again for the OpenAPI document.
func register(h huma.API, a *api) {
	c := a.config
	h.UseMiddleware(rejectIgnoredDryRun) // it applies only to operations that are added later

	// Writes.
	registerObjects(h, a)
	registerDrain(h, a)
	registerStage(h, a)
	registerUndo(h, a)
	registerPlanNotes(h, a)
	registerVIPMoves(h, a)
	registerMissedChanges(h, a)

	// This director.
	registerStatus(h, a)
	registerEvents(h, a, c.Events)
	registerHistory(h, c.Store)
	registerBackup(h, a)
	registerWritable(h, a)
	registerIPVSTable(h, c.Table)
	registerConnectionTable(h, a, c.Connections)

	// Failovers.
	registerFailover(h, a, plainKind(spec.VRRPInstanceKind), c.Routers,
		"Fail over and stay backup until the other router leaves; 409 if no router took over and this director is active again")
	registerFailover(h, a, plainKind(spec.AnycastAddressKind), c.Anycast,
		"Withdraw the addresses, leave them to other directors, and respond once routers have the withdrawal; 409 if "+
			"no other director advertises them")
	registerUnfence(h, a, c.Unfence)

	// The cluster.
	registerCluster(h, a, c.Partners)
	registerServing(h, c.Serving)
	registerRevocations(h, c.Revocations)
	registerReview(h, c.Review, c.ReadPriorities)
	registerElection(h, c.Election)
	registerConnectionSync(h, a, c.ConnectionSync)
	registerNeighbors(h, c.Neighbors)
	registerWitness(h, c.Witness)
}

// notFound responds to a request without a route: 405 if the path has other methods, else 404.
func notFound(mux *http.ServeMux, w http.ResponseWriter, r *http.Request) {
	var others []string
	for _, method := range []string{http.MethodGet, http.MethodPut, http.MethodPost, http.MethodDelete} {
		other := r.Clone(r.Context())
		other.Method = method
		if _, pattern := mux.Handler(other); pattern != "/" {
			others = append(others, method)
		}
	}

	if len(others) > 0 {
		w.Header().Set("Allow", strings.Join(others, ", "))
		problem.Write(w, http.StatusMethodNotAllowed,
			fmt.Sprintf("%s does not support %s: use %s", r.URL.Path, r.Method, strings.Join(others, " and ")))
		return
	}
	problem.Write(w, http.StatusNotFound, "there is no route "+r.URL.Path+": see /v1/openapi.json")
}

// humaConfig makes huma use this API's JSON and problems, and serve no pages of its own.
func humaConfig(version string) huma.Config {
	config := huma.DefaultConfig("lvs-agent", version)
	config.OpenAPIPath = ""
	config.DocsPath = ""
	config.SchemasPath = ""
	config.CreateHooks = nil // otherwise responses have a $schema member

	format := huma.Format{Marshal: encodeResponse, Unmarshal: func(data []byte, v any) error { return json.Unmarshal(data, v) }}
	config.Formats = map[string]huma.Format{"application/json": format, "json": format}
	config.Transformers = []huma.Transformer{replaceHumaErrors, hideSensitive, omitTraffic}
	config.Components.Schemas.RegisterTypeAlias(reflect.TypeFor[spec.SecretHeaders](), reflect.TypeFor[map[string]string]())
	return config
}

// apply makes the director apply the stored object.
func (a *api) apply(ctx context.Context, kind spec.Kind, key string) error {
	defer a.snapshots.Invalidate()
	return a.director.Apply(ctx, kind, key)
}

// errorBeforeStore returns the response for an error that has kept a change from being stored.
func (a *api) errorBeforeStore(err error, doing string) error {
	if errors.Is(err, syscall.ENOSPC) || errors.Is(err, syscall.EDQUOT) {
		return a.logFailure(err, http.StatusInsufficientStorage, doing)
	}
	return a.errorAfterStore(err, doing)
}

// errorAfterStore returns the response for a change that is stored and could not be applied. It never reports that the
// change is not stored, even if the disk is full.
func (a *api) errorAfterStore(err error, doing string) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, syscall.EBUSY):
		return huma.ErrorWithHeaders(a.logFailure(err, http.StatusServiceUnavailable, doing),
			http.Header{"Retry-After": {"1"}})
	}
	return a.logFailure(err, http.StatusInternalServerError, doing)
}

// logFailure logs an error and returns its response. A client that has disconnected is not an error.
func (a *api) logFailure(err error, status int, doing string) error {
	if p, ok := errors.AsType[*problem.Error](err); ok {
		return p
	}

	if errors.Is(err, context.Canceled) {
		a.log.Info("a client disconnected before the response", "doing", doing)
	} else {
		a.log.Error("request failed", "doing", doing, "error", err)
	}
	return newProblem(status, doing+": "+err.Error(), nil)
}
