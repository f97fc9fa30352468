package httpserver_test

import (
	"crypto/sha256"
	"crypto/tls"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/auth"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpapi"
	"github.com/lvs-director/terraform-provider-lvs/agent/api/httpserver"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestTLSAcceptsATokenOrACertificate(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	ca, err := lab.NewCA(dir)
	if err != nil {
		t.Fatal(err)
	}
	cert, key, err := ca.Issue("server", netip.MustParseAddr("127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	clientCert, clientKey, err := ca.Issue("client")
	if err != nil {
		t.Fatal(err)
	}
	withCertificate, err := tls.LoadX509KeyPair(clientCert, clientKey)
	if err != nil {
		t.Fatal(err)
	}
	tokens, err := auth.ParseTokens([]byte(line("terraform", "write", "secret", "")))
	if err != nil {
		t.Fatal(err)
	}
	for name, tt := range map[string]struct {
		clientCA     bool
		tokens       *auth.Tokens
		certificates []tls.Certificate
		token        string
		want         int // 0 means that the handshake fails
	}{
		"token":    {tokens: tokens, token: "secret", want: 200},
		"no token": {tokens: tokens, want: 401},
		"certificate where both are good": {clientCA: true, tokens: tokens,
			certificates: []tls.Certificate{withCertificate}, want: 200},
		"token where both are good":   {clientCA: true, tokens: tokens, token: "secret", want: 200},
		"neither where both are good": {clientCA: true, tokens: tokens, want: 401},
		"certificate where it is demanded": {clientCA: true, certificates: []tls.Certificate{withCertificate},
			want: 200},
		"nothing where one is demanded": {clientCA: true, want: 0},
		"certificate where none is trusted": {tokens: tokens, certificates: []tls.Certificate{withCertificate},
			want: 401},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			files := httpserver.TLSFiles{Cert: cert, Key: key}
			if tt.clientCA {
				files.ClientCA = ca.File()
			}
			ok := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
			base := httpserver.ServeTLS(t, files, tt.tokens != nil, httpapi.Authenticate(ok, tt.tokens, noClients, slog.New(slog.DiscardHandler)))
			request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, base+"/v1/status", nil)
			if err != nil {
				t.Fatal(err)
			}
			if tt.token != "" {
				request.Header.Set("Authorization", "Bearer "+tt.token)
			}
			client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: httpserver.Pool(t, ca),
				Certificates: tt.certificates}, ForceAttemptHTTP2: true}}
			answer, err := client.Do(request)
			if err != nil {
				if tt.want != 0 {
					t.Error(err)
				}
				return
			}
			defer func() { _ = answer.Body.Close() }()
			body, _ := io.ReadAll(answer.Body)
			if answer.StatusCode != tt.want || answer.ProtoMajor != 2 {
				t.Errorf("answered %d over %s: %s; want %d over HTTP/2", answer.StatusCode, answer.Proto, body, tt.want)
			}
		})
	}
}

func TestConnectionWithAWriteIsNotClosedForAnother(t *testing.T) {
	t.Parallel()
	const limit = 4
	inFlight, proceed := make(chan struct{}), make(chan struct{})
	address := httpserver.Listening(t, limit, httpapi.Authenticate(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		inFlight <- struct{}{}
		<-proceed
	}), nil, noClients, slog.New(slog.DiscardHandler)))
	conns := make([]net.Conn, limit)
	for i := range conns {
		conns[i] = httpserver.Dial(t, address)
		if _, err := fmt.Fprint(conns[i], "DELETE / HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		<-inFlight
	}
	if n, err := httpserver.Dial(t, address).Read(make([]byte, 1)); err == nil {
		t.Errorf("one more was answered with %d bytes", n)
	}
	close(proceed)
	for _, conn := range conns {
		if _, err := conn.Read(make([]byte, 1)); err != nil {
			t.Errorf("one with a request under way was closed: %v", err)
		}
	}
	go func() {
		<-inFlight
	}()
	late := httpserver.Dial(t, address) // evicts an idle one
	if _, err := fmt.Fprint(late, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := late.Read(make([]byte, 1)); err != nil {
		t.Error(err)
	}
}

func TestBusyConnectionsOfOneCallerCannotLockOthersOut(t *testing.T) {
	t.Parallel()
	tokens, err := auth.ParseTokens([]byte(line("greedy", "read", "greedy", "") + line("admin", "write", "admin", "")))
	if err != nil {
		t.Fatal(err)
	}
	for name, request := range map[string]string{
		"streams":                        "GET /stream HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer greedy\r\n\r\n",
		"slow bodies without credential": "PUT / HTTP/1.1\r\nHost: localhost\r\nContent-Length: 10\r\n\r\n",
	} {
		synctest.Test(t, func(t *testing.T) {
			const limit = 16
			routes := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
				if r.URL.Path == "/stream" {
					<-r.Context().Done()
				}
			})
			connect := httpserver.ListeningInMemory(t, limit, httpapi.Authenticate(routes, tokens, noClients, slog.New(slog.DiscardHandler)))
			for range limit {
				fmt.Fprint(connect(), request)
			}
			time.Sleep(time.Second)

			conn := connect()
			fmt.Fprint(conn, "GET / HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer admin\r\nConnection: close\r\n\r\n")
			if response, err := io.ReadAll(conn); !strings.HasPrefix(string(response), "HTTP/1.1 200") {
				t.Errorf("%s: got %q, %v", name, response, err)
			}
		})
	}
}

func line(name, scope, secret, expiry string) string {
	return fmt.Sprintf("%s %s sha256:%x %s\n", name, scope, sha256.Sum256([]byte(secret)), expiry)
}

func noClients() map[string]auth.Scope { return nil }
