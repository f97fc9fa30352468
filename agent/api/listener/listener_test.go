package listener

import (
	"context"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// The listener opens once its problem is fixed, without a restart.
func TestListener_OpensAsSoonAsItCan(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		// sabotage keeps the listener from opening, and returns a function that fixes the problem.
		sabotage func(t *testing.T, l *listener) (fix func() error)
		want     string
	}{
		"no tokens": {func(t *testing.T, l *listener) func() error {
			l.tokenFile = filepath.Join(t.TempDir(), "tokens")
			return func() error { return os.WriteFile(l.tokenFile, []byte("a-secret-for-tests\n"), 0o600) }
		}, "read the tokens"},
		"no certificate": {func(t *testing.T, l *listener) func() error {
			dir := t.TempDir()
			ca, err := lab.NewCA(dir)
			if err != nil {
				t.Fatal(err)
			}
			cert, key, err := ca.Issue("d1")
			if err != nil {
				t.Fatal(err)
			}
			l.tls = httpserver.TLSFiles{Cert: cert, Key: key}
			if err := os.Rename(cert, cert+".away"); err != nil {
				t.Fatal(err)
			}
			return func() error { return os.Rename(cert+".away", cert) }
		}, "load the certificate"},
		"somebody else listens": {func(t *testing.T, l *listener) func() error {
			path := filepath.Join(t.TempDir(), "s")
			other, err := net.Listen("unix", path)
			if err != nil {
				t.Fatal(err)
			}
			l.address = "unix://" + path
			return other.Close
		}, "already listening there"},
		"the port is in use": {func(t *testing.T, l *listener) func() error {
			other, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			l.address = other.Addr().String()
			return other.Close
		}, "ss -tlnp shows"},
		"an address that no interface has": {func(_ *testing.T, l *listener) func() error {
			var added atomic.Bool
			l.sockets.listen = func(address string) (net.Listener, error) {
				if !added.Load() {
					address = "192.0.2.254:0"
				}
				return httpserver.Open(address)
			}
			return func() error { added.Store(true); return nil }
		}, "no network interface has that address yet"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var all Sockets
			ok := http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { _, _ = io.WriteString(w, "ok") })
			log := slog.New(slog.DiscardHandler)
			l := &listener{
				gate:    httpserver.NewStopGate(httpapi.IsServedWhileStopping),
				purpose: "api", address: "127.0.0.1:0", sockets: &all, log: log, connections: func() int { return 0 },
				handler: func(tokens *auth.Tokens) http.Handler {
					return httpapi.Authenticate(ok, tokens, func() map[string]auth.Scope { return nil }, log)
				},
			}
			fix := tt.sabotage(t, l)
			if err := l.open(); err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Fatalf("it opens with %v, want %q", err, tt.want)
			}
			ctx, stop := context.WithCancel(t.Context())
			ended := make(chan struct{})
			go func() {
				defer close(ended)
				l.run(ctx)
			}()
			t.Cleanup(func() {
				stop()
				<-ended
				for _, s := range all.List() {
					_ = s.Close()
				}
			})
			if l.addr() != nil || l.closed() == nil {
				t.Errorf("it listens on %v, and is closed because of %v", l.addr(), l.closed())
			}
			if err := fix(); err != nil {
				t.Fatal(err)
			}
			for deadline := time.Now().Add(time.Minute); l.closed() != nil; time.Sleep(10 * time.Millisecond) {
				if time.Now().After(deadline) {
					t.Fatalf("it is still closed: %v", l.closed())
				}
			}
			if l.tokenFile == "" {
				return
			}
			for token, want := range map[string]int{"": http.StatusUnauthorized, "a-secret-for-tests": http.StatusOK} {
				request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+l.addr().String()+"/v1/status", nil)
				if err != nil {
					t.Fatal(err)
				}
				if token != "" {
					request.Header.Set("Authorization", "Bearer "+token)
				}
				response, err := http.DefaultClient.Do(request)
				if err != nil {
					t.Fatal(err)
				}
				_ = response.Body.Close()
				if response.StatusCode != want {
					t.Errorf("with the token %q: %d, want %d", token, response.StatusCode, want)
				}
			}
		})
	}
}
