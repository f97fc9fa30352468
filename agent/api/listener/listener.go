package listener

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"sync"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
)

// listenRetry is the time between attempts to open a listener.
const listenRetry = time.Second

// listener serves on one of the agent's addresses as soon as it can. It stays closed while the address is not assigned, the
// port is in use or a file is missing. VRRP and IPVS never wait for it.
//
// It acquires its tokens, its socket and its server in that order, each once, and a retry continues with the first that is
// missing. A listener with a token file therefore never serves without it. mu guards those three and fault.
type listener struct {
	// purpose is what it serves: api, metrics or local.
	purpose string
	address string
	tls     httpserver.TLSFiles
	// tokenFile has the tokens that clients need; "" for a listener without tokens.
	tokenFile string
	// tokenHistory is the path of the token history; "" for an agent that keeps no state.
	tokenHistory string
	// handler returns the handler for clients that have a token.
	handler     func(*auth.Tokens) http.Handler
	connections func() int
	gate        *httpserver.StopGate
	sockets     *Sockets
	log         *slog.Logger

	mu     sync.Mutex
	tokens *auth.Tokens
	socket net.Listener
	server *httpserver.Server
	fault  error // why it does not serve
}

// open reads the files and opens the socket, unless that is done.
func (l *listener) open() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fault = l.openAll()
	return l.fault
}

// openFiles returns why the credential files keep the listener from opening.
func (l *listener) openFiles() error {
	if l.tokenFile != "" && l.tokens == nil {
		l.tokens = auth.OpenTokens(l.tokenFile, l.tokenHistory, l.log)
	}

	if l.tokens != nil && l.tokens.Empty() {
		// Revoking the last token must not lock out clients that have a certificate.
		err := l.tokens.Err()
		servesOnlyCertificates := l.tls.ClientCA != "" && errors.Is(err, auth.ErrNoTokens)
		if err != nil && !servesOnlyCertificates {
			return err
		}
	}

	return l.tls.Check()
}

func (l *listener) openAll() (err error) {
	if l.server != nil {
		return nil // it follows its files by itself
	}

	if err := l.openFiles(); err != nil {
		return err
	}
	if l.socket == nil {
		l.socket, err = l.sockets.Open(l.purpose, l.address)
		if err != nil {
			l.socket = nil
			return Explain(err)
		}
	}
	return nil
}

// Explain adds the likely cause to an error.
func Explain(err error) error {
	switch {
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("%w: no network interface has that address yet", err)
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("%w: ss -tlnp shows by which process", err)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("%w: use a port from 1024 on, or give the service AmbientCapabilities=CAP_NET_BIND_SERVICE and "+
			"CapabilityBoundingSet=CAP_NET_BIND_SERVICE below [Service] in systemctl edit lvs-agent", err)
	}
	return err
}

// run serves until the context is done. While the listener cannot be opened, it tries again.
func (l *listener) run(ctx context.Context) {
	logged := ""
	for {
		server, err := l.serverNow()
		if err == nil {
			logged = ""
			err = server.Run(ctx)
		}
		if ctx.Err() != nil {
			return
		}

		if err.Error() != logged {
			logged = err.Error()
			l.log.Error("a listener is closed; VRRP and IPVS keep running, and the agent retries every second",
				"listener", l.purpose, "address", l.address, "error", err)
		}
		l.failed(err)
		if !goroutine.Sleep(ctx, listenRetry) {
			return
		}
	}
}

func (l *listener) serverNow() (*httpserver.Server, error) {
	if err := l.open(); err != nil {
		return nil, err
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	if l.server == nil {
		server, err := httpserver.NewServer(l.socket, l.tls, l.tokens != nil, l.connections(), l.gate.Handler(l.handler(l.tokens)), l.log)
		if err != nil {
			return nil, err
		}
		l.server = server
	}
	return l.server, nil
}

func (l *listener) failed(err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.fault = err
}

// closed returns why the listener does not serve; nil while it does.
func (l *listener) closed() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.fault == nil {
		return nil
	}
	return fmt.Errorf("the listener %s on %s is closed: %w", l.purpose, l.address, l.fault)
}

// addr returns the address of the socket; nil while it is closed.
func (l *listener) addr() net.Addr {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.socket == nil {
		return nil
	}
	return l.socket.Addr()
}

// reload applies new limits, and reads tokens and certificates again.
func (l *listener) reload() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.server == nil {
		return l.openFiles()
	}

	l.server.Limit(l.connections())
	err := l.server.Reload()
	if l.tokens != nil {
		err = errors.Join(err, l.tokens.Reload())
	}
	return err
}

// fileErrors returns the errors in the tokens and certificates of an open listener.
func (l *listener) fileErrors() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.server == nil {
		return nil // closed reports them
	}
	err := l.server.Err()
	if l.tokens != nil {
		err = errors.Join(err, l.tokens.Err())
	}
	return err
}
