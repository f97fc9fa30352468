// Package listener serves the API and the metrics on the agent's sockets, and reports errors in their credentials.
package listener

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"net/http"
	"path/filepath"
	"sync"
	"sync/atomic"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/tokenfile"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/web"
	"github.com/lvs-director/terraform-provider-lvs/agent/control/handover"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/config"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// apiFile is the socket in the state directory that serves the API to root and the agent's user.
const apiFile = "api.sock"

// LocalEndpoint returns the endpoint of that socket.
func LocalEndpoint(c config.Config) string { return "unix://" + filepath.Join(c.StateDir, apiFile) }

// TLSFiles returns the files of the API's listener.
func TLSFiles(c config.Config) httpserver.TLSFiles {
	if c.TLS == nil {
		return httpserver.TLSFiles{}
	}
	return httpserver.TLSFiles{
		Cert: c.TLS.CertFile, Key: c.TLS.KeyFile, ClientCA: c.TLS.ClientCAFile,
		AllowTLS12: c.TLS.MinimumVersion == config.TLS12,
	}
}

// Set is all listeners of an agent.
type Set struct {
	Sockets Sockets

	// started is the configuration that the process started with, and reloaded the latest one.
	started  config.Config
	reloaded atomic.Pointer[config.Config]
	// clientsListed is set once a reload has seen auth.clients.
	clientsListed atomic.Bool
	// all starts with the API's listener.
	all  []*listener
	gate *httpserver.StopGate
}

// New returns closed listeners. from is the agent whose sockets they inherit, or nil. The handlers are requested when a
// listener starts to serve.
func New(c config.Config, from *handover.Predecessor, routes, metrics func() http.Handler, log *slog.Logger) *Set {
	s := &Set{Sockets: Sockets{from: from}, started: c, gate: httpserver.NewStopGate(httpapi.IsServedWhileStopping)}
	s.reloaded.Store(&c)

	add := func(l *listener) {
		l.sockets = &s.Sockets
		l.log = log
		l.gate = s.gate
		l.connections = func() int { return s.reloaded.Load().Limits.Connections }
		s.all = append(s.all, l)
	}
	authenticated := func(t *auth.Tokens) http.Handler {
		return web.Files(httpapi.Authenticate(routes(), t, s.clientScopes, log))
	}

	api := &listener{purpose: "api", address: c.Listen, tls: TLSFiles(c), handler: authenticated}
	if _, unix := c.UnixSocket(); c.Auth != nil && !unix {
		api.tokenFile = c.Auth.TokenFile
		if c.Dataplane != config.DataplaneMemory {
			api.tokenHistory = filepath.Join(c.StateDir, tokenfile.HistoryName)
		}
	}
	if c.ServesOnlyHealth() {
		api.handler = func(*auth.Tokens) http.Handler {
			return httpapi.OnlyHealth(authenticated(nil), onlyHealthReason(c))
		}
	}
	add(api)

	if c.MetricsListen != "" {
		add(&listener{purpose: "metrics", address: c.MetricsListen, handler: func(*auth.Tokens) http.Handler { return metrics() }})
	}
	if c.Dataplane != config.DataplaneMemory {
		add(&listener{purpose: "local", address: LocalEndpoint(c), handler: authenticated})
	}
	return s
}

// Open opens the listeners that can be opened already, with listen unless that is nil. A failure is an error only with the
// memory data plane, which has nothing but the API, or if the previous agent has that listener open.
func (s *Set) Open(listen func(address string) (net.Listener, error)) error {
	s.Sockets.listen = listen
	for _, l := range s.all {
		isInherited := s.Sockets.from != nil && s.Sockets.from.Offers(l.purpose)
		needed := s.started.Dataplane == config.DataplaneMemory || isInherited
		if err := l.open(); err != nil && needed {
			return err
		}
	}
	return nil
}

// Run serves until the context is done.
func (s *Set) Run(ctx context.Context) {
	var serving sync.WaitGroup
	for _, l := range s.all {
		serving.Go(func() { l.run(ctx) })
	}
	serving.Wait()
}

// ServeOnlyElection ends all other requests for good, except the reads for a report, and waits briefly for those in flight.
func (s *Set) ServeOnlyElection() { s.gate.Close() }

// Address returns where the API listens, or nil while its listener is closed.
func (s *Set) Address() net.Addr { return s.all[0].addr() }

// Tokens returns the tokens of the API's listener, or nil if it has none.
func (s *Set) Tokens() *auth.Tokens {
	api := s.all[0]
	api.mu.Lock()
	defer api.mu.Unlock()
	return api.tokens
}

// Reload applies a configuration's client scopes and limits, and reads tokens and certificates again.
func (s *Set) Reload(c config.Config) error {
	if clients(c) != nil {
		s.clientsListed.Store(true)
	}
	s.reloaded.Store(&c)

	errs := []error{s.clientsRemoved(c)}
	for _, l := range s.all {
		errs = append(errs, l.reload())
	}
	return errors.Join(errs...)
}

// Close closes the sockets.
func (s *Set) Close() (err error) {
	for _, socket := range s.Sockets.List() {
		if failure := socket.Close(); !errors.Is(failure, net.ErrClosed) {
			err = errors.Join(err, failure)
		}
	}
	return err
}

// ClosedWarnings reports the listeners that do not serve.
func (s *Set) ClosedWarnings() (all spec.Warnings) {
	for _, l := range s.all {
		if err := l.closed(); err != nil {
			all = append(all, spec.Warning{Code: spec.WarningListenerClosed, Object: spec.Subject{Name: l.address}, Message: err.Error()})
		}
	}
	return all
}
