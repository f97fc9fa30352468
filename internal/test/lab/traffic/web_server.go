package traffic

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// MissingPath is the only path for which a WebServer responds with status 404.
const MissingPath = "/helthz"

// WebServer is an HTTP server on a host that responds to every request with the host's name, so that a client sees which
// server handled it.
type WebServer struct {
	listener net.Listener
	server   *http.Server
}

// ListenWeb opens an HTTP port on the host. Connections queue until Run serves them. The unspecified address also covers
// addresses that are added later.
func ListenWeb(ctx context.Context, h *lab.Host, at netip.AddrPort) (*WebServer, error) {
	l, err := h.Listen(ctx, "tcp", at.String())
	if err != nil {
		return nil, fmt.Errorf("listen on %s of %s: %w", at, h.Name(), err)
	}
	name := h.Name()
	return &WebServer{listener: l, server: &http.Server{
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if r.URL.Path == MissingPath {
				w.WriteHeader(http.StatusNotFound)
			}
			// An error means that the client has disconnected.
			_, _ = io.WriteString(w, name+"\n")
		}),
		// Aborted connections are expected in the lab.
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
	}}, nil
}

// Run serves until ctx is canceled, then closes the port and every connection.
func (s *WebServer) Run(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { _ = s.server.Close() })
	defer stop()
	if err := s.server.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve on %s: %w", s.listener.Addr(), err)
	}
	return nil
}

// ServeWeb serves HTTP on a port of the host, with IPv4 and IPv6, until stop or the end of the test.
func ServeWeb(t lab.TB, h *lab.Host, port uint16) (stop func()) {
	t.Helper()
	web, err := ListenWeb(t.Context(), h, netip.AddrPortFrom(netip.IPv6Unspecified(), port))
	if err != nil {
		t.Fatalf("%v", err)
	}
	return lab.Background(t, web.Run)
}
