// Package httpserver serves a handler on one socket. It follows the TLS files, bounds connections and slow clients, and lets
// requests finish at a stop or an upgrade. It knows neither the routes nor what a credential allows.
package httpserver

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"net"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"syscall"
	"time"
)

// Limits for slow clients.
const (
	readHeaderTimeout = 5 * time.Second
	readTimeout       = 30 * time.Second
	idleTimeout       = 2 * time.Minute
	maxHeaderBytes    = 64 << 10
	pauseTimeout      = 30 * time.Second
)

const (
	// WriteTimeout bounds the time from a request's header to the end of its response.
	WriteTimeout = 2 * time.Minute
	// ShutdownTimeout is how long requests in flight may delay a stop.
	ShutdownTimeout = 5 * time.Second
)

// HTTP/2 buffers of one connection. The defaults are 1 MiB each, which hundreds of connections would multiply.
const (
	maxFrameBytes  = 16 << 10
	maxUnreadBytes = 128 << 10
)

// Server serves a handler on one listener. Run may be called again after it has returned.
type Server struct {
	// ReadTimeout and WriteTimeout bound one request. They apply from the next Run on.
	ReadTimeout, WriteTimeout time.Duration

	listener net.Listener
	handler  http.Handler
	limit    atomic.Int64 // of connections; 0 means none
	log      *slog.Logger
	config   *tls.Config // nil for plain HTTP
	tls      *liveTLS    // nil for plain HTTP
}

// Open opens the socket of an address, which is host:port or unix:///path.
func Open(address string) (listener net.Listener, err error) {
	if path, unix := strings.CutPrefix(address, "unix://"); unix {
		listener, err = listenUnix(path)
	} else {
		listener, err = net.Listen("tcp", address)
	}
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", address, err)
	}
	return listener, nil
}

// NewServer returns a Server on a listener. With a ClientCA it verifies client certificates, and demands one unless the
// handler accepts tokens. limit bounds the connections; 0 means no limit.
func NewServer(listener net.Listener, files TLSFiles, acceptsTokens bool, limit int, handler http.Handler,
	log *slog.Logger,
) (*Server, error) {
	s := &Server{listener: listener, handler: handler, log: log, ReadTimeout: readTimeout, WriteTimeout: WriteTimeout}
	if files.enabled() {
		var err error
		s.tls, err = newLiveTLS(files, log)
		if err != nil {
			return nil, err
		}
		s.config = s.tls.config(acceptsTokens)
		s.config.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return s.tls.config(acceptsTokens), nil }
	}

	s.Limit(limit)
	return s, nil
}

// Limit bounds the number of connections from the next one on; 0 means no limit.
func (s *Server) Limit(connections int) { s.limit.Store(int64(connections)) }

// server returns the http.Server of one Run. Requests that wait for events return when serving is canceled.
func (s *Server) server(serving context.Context) *http.Server {
	return &http.Server{
		BaseContext: func(net.Listener) context.Context {
			ctx := context.WithValue(context.Background(), serverContextKey{}, serving)
			return context.WithValue(ctx, liveTLSKey{}, s.tls)
		},
		Handler:           s.handler,
		TLSConfig:         s.config.Clone(),
		ReadHeaderTimeout: readHeaderTimeout,
		ReadTimeout:       s.ReadTimeout,
		WriteTimeout:      s.WriteTimeout,
		IdleTimeout:       idleTimeout,
		MaxHeaderBytes:    maxHeaderBytes,
		HTTP2:             &http.HTTP2Config{MaxReadFrameSize: maxFrameBytes, MaxReceiveBufferPerConnection: maxUnreadBytes},
		ErrorLog:          slog.NewLogLogger(s.log.Handler(), slog.LevelDebug),
	}
}

// Address returns the listener's address, with the port that the system has chosen for port 0.
func (s *Server) Address() net.Addr { return s.listener.Addr() }

// Err returns what is wrong with the current certificate files, or nil.
func (s *Server) Err() error {
	if s.tls == nil {
		return nil
	}
	return errors.Join(s.tls.certificate.Err(), s.tls.clientCAs.Err())
}

// Reload reads the certificates again and returns Err.
func (s *Server) Reload() error {
	if s.tls == nil {
		return nil
	}
	return errors.Join(s.tls.certificate.Reload(), s.tls.clientCAs.Reload())
}

// ErrPaused is the cancellation cause when another process takes over the listener, or when Run will be called again.
// Requests in flight then get more time.
var ErrPaused = errors.New("another process is taking over the API")

// Run serves until ctx is canceled. Requests in flight then get some time to finish. New connections wait in the socket for
// the next server on it.
func (s *Server) Run(ctx context.Context) error {
	listener, err := newBorrowedListener(s.listener)
	if err != nil {
		return fmt.Errorf("serve %s: %w", s.listener.Addr(), err)
	}

	server := s.server(ctx)
	pending := newPendingRequests()
	bound := newConnections(&s.limit, s.log)
	server.ConnContext = bound.connContext
	server.ConnState = func(conn net.Conn, state http.ConnState) {
		bound.connState(conn, state)
		pending.connState(conn, state)
	}

	stop := context.AfterFunc(ctx, func() { _ = listener.Close() })
	defer stop()

	s.log.Info("listening", "address", s.listener.Addr().String(), "tls", s.config != nil)
	if s.config != nil {
		err = server.ServeTLS(listener, "", "")
	} else {
		err = server.Serve(listener)
	}
	if ctx.Err() == nil {
		return fmt.Errorf("serve %s: %w", s.listener.Addr(), err)
	}

	s.finish(ctx, server, pending)
	return nil
}

// finish waits for requests in flight. http.Server.Shutdown alone is not enough: it closes connections whose first request
// has just been read.
func (s *Server) finish(ctx context.Context, server *http.Server, pending *pendingRequests) {
	timeout := ShutdownTimeout
	if errors.Is(context.Cause(ctx), ErrPaused) {
		timeout = pauseTimeout
	}
	deadline, cancel := context.WithTimeout(context.WithoutCancel(ctx), timeout)
	defer cancel()

	server.SetKeepAlivesEnabled(false)
	pending.wait(deadline)
	if err := server.Shutdown(deadline); err != nil {
		s.log.Warn("requests were cut off", "error", err)
	}
}

// Close closes the listener.
func (s *Server) Close() error { return s.listener.Close() }

// listenUnix opens a socket that only its owner can use. It replaces the socket of a dead agent, but not one that is in use.
func listenUnix(path string) (net.Listener, error) {
	if conn, err := net.Dial("unix", path); err == nil {
		_ = conn.Close()
		return nil, errors.New("another process is already listening there: is an lvs-agent running?")
	}

	if info, err := os.Lstat(path); err == nil && info.Mode().Type() == fs.ModeSocket {
		if err := os.Remove(path); err != nil {
			return nil, err
		}
	}

	// Unlike a later chmod, the umask closes the socket to other users from the start.
	previous := syscall.Umask(0o177)
	defer syscall.Umask(previous)
	return net.Listen("unix", path)
}
