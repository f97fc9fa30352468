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

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
)

// MissingPath is the only path for which a WebServer responds with status 404.
const MissingPath = "/helthz"

// WebServer is an HTTP server on a host that answers every request with the host's name, so that a
// client sees who served it.
type WebServer struct {
	listener net.Listener
	server   *http.Server
}

// ListenWeb opens the port of a web server on the host: connections are taken from now on, and
// answered while Run runs. The unspecified address is all of the host's, those of a later time
// included.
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
			// An error is the client's, who has gone.
			_, _ = io.WriteString(w, name+"\n")
		}),
		// Clients that go away in the middle are what the lab is for.
		ErrorLog: slog.NewLogLogger(slog.DiscardHandler, slog.LevelError),
	}}, nil
}

// Run answers until the context ends, then closes the port and every connection.
func (s *WebServer) Run(ctx context.Context) error {
	stop := context.AfterFunc(ctx, func() { _ = s.server.Close() })
	defer stop()
	if err := s.server.Serve(s.listener); !errors.Is(err, http.ErrServerClosed) {
		return fmt.Errorf("serve on %s: %w", s.listener.Addr(), err)
	}
	return nil
}

// ServeWeb answers on a port of the host, with IPv4 and IPv6, until stop or the end of the test.
func ServeWeb(t lab.TB, h *lab.Host, port uint16) (stop func()) {
	t.Helper()
	web, err := ListenWeb(t.Context(), h, netip.AddrPortFrom(netip.IPv6Unspecified(), port))
	if err != nil {
		t.Fatalf("%v", err)
	}
	return lab.Background(t, web.Run)
}
