package httpapi

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/simnet"
)

func TestMaxObjectsIsEnforced(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	config := f.config()
	config.MaxObjects = func() int { return 3 }
	f.handler = newTestHandler(t, config)
	f.want(t, http.StatusCreated, "PUT", scriptPath, script)
	f.want(t, http.StatusCreated, "PUT", servicePath, service)
	f.want(t, http.StatusCreated, "PUT", serverURL, server)
	for path, body := range map[string]string{
		instancePath: instance,
		"/v1/virtual-servers/web/real-servers/192.0.2.22:80": server,
	} {
		if answer := f.want(t, http.StatusInsufficientStorage, "PUT", path, body); !strings.Contains(answer,
			"has 3 objects, and its limit is 3: raise limits.objects") {
			t.Errorf("answered %s", answer)
		}
		if answer := f.want(t, http.StatusOK, "PUT", path+"?dry_run=true", body); !strings.Contains(answer,
			`"detail":"this director has 3 objects, and its limit is 3: raise limits.objects`) {
			t.Errorf("a dry run answered %s", answer)
		}
	}
	f.want(t, http.StatusOK, "PUT", serverURL, `{"weight":2}`) // no more than before
	f.want(t, http.StatusNoContent, "DELETE", serverURL, "")
	f.want(t, http.StatusInsufficientStorage, "PUT", "/v1/virtual-servers/web/real-servers",
		`{"servers":{"192.0.2.21:80":{},"192.0.2.22:80":{}}}`)
	f.want(t, http.StatusCreated, "PUT", "/v1/virtual-servers/web/real-servers", `{"servers":{"192.0.2.21:80":{}}}`)
	// one for another
	f.want(t, http.StatusOK, "PUT", "/v1/virtual-servers/web/real-servers", `{"servers":{"192.0.2.22:80":{}}}`)
	f.want(t, http.StatusOK, "PUT", settingsPath+"?dry_run=true", settings)
	if n := f.store.Desired().Objects(); n != 3 {
		t.Errorf("there are %d", n)
	}
}

const noConnectionLimit = 0

// listening serves a handler with a limit of connections, and returns its address.
func listening(t *testing.T, limit int, handler http.Handler) string {
	t.Helper()
	server, err := listen("127.0.0.1:0", TLSFiles{}, nil, limit, handler, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return runUntilCleanup(t, server)
}

// listeningInMemory is listening for a test on the simulated clock. It returns a function that connects.
func listeningInMemory(t *testing.T, limit int, handler http.Handler) (connect func() net.Conn) {
	t.Helper()
	network := &simnet.Network{Route: func(_, _ netip.Addr) (time.Duration, bool) { return time.Microsecond, true }}
	address := netip.MustParseAddrPort("127.0.0.1:8443")
	listener, err := network.Listen(address)
	if err != nil {
		t.Fatal(err)
	}
	server, err := NewServer(listener, TLSFiles{}, false, limit, handler, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	runUntilCleanup(t, server)
	return func() net.Conn {
		conn, err := network.Dial(t.Context(), address.Addr(), address)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		return conn
	}
}

func runUntilCleanup(t *testing.T, server *Server) (address string) {
	ctx, stop := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- server.Run(ctx) }()
	t.Cleanup(func() {
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	return server.Address().String()
}

func dial(t *testing.T, address string) net.Conn {
	t.Helper()
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = conn.Close() })
	return conn
}

func TestUnusedConnectionsAreEvicted(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		const limit = 50
		f := newFixture(t)
		connect := listeningInMemory(t, limit, f.handler)
		client := &http.Client{Transport: &http.Transport{
			DialContext: func(context.Context, string, string) (net.Conn, error) { return connect(), nil },
		}, Timeout: 20 * time.Second}
		defer client.CloseIdleConnections()
		get := func() {
			answer, err := client.Get("http://localhost/v1/status")
			if err != nil {
				t.Fatal(err)
			}
			if _, err := io.Copy(io.Discard, answer.Body); err != nil || answer.StatusCode != http.StatusOK {
				t.Errorf("answered %d, %v", answer.StatusCode, err)
			}
			_ = answer.Body.Close()
		}
		get()
		var last net.Conn
		for range 3 * limit {
			last = connect()
		}
		get() // from the former connection, which has sent a request
		client.CloseIdleConnections()
		get() // by a new one
		if err := last.SetReadDeadline(time.Now().Add(time.Millisecond)); err != nil {
			t.Fatal(err)
		}
		if _, err := last.Read(make([]byte, 1)); err == nil || !strings.Contains(err.Error(), "timeout") {
			t.Errorf("the last one was closed before others that said nothing for longer: %v", err)
		}
	})
}

func TestEachClientOfABurstIsServed(t *testing.T) {
	t.Parallel()
	const limit, clients = 16, 400
	address := listening(t, limit, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	var all sync.WaitGroup
	for range clients {
		all.Go(func() {
			client := http.Client{Transport: &http.Transport{DisableKeepAlives: true}, Timeout: 20 * time.Second}
			answer, err := client.Get("http://" + address)
			if err != nil {
				t.Error(err)
				return
			}
			_ = answer.Body.Close()
		})
	}
	all.Wait()
}

func TestConnectionWithAWriteIsNotClosedForAnother(t *testing.T) {
	t.Parallel()
	const limit = 4
	inFlight, proceed := make(chan struct{}), make(chan struct{})
	address := listening(t, limit, Authenticate(http.HandlerFunc(func(http.ResponseWriter, *http.Request) {
		inFlight <- struct{}{}
		<-proceed
	}), nil, noClients, slog.New(slog.DiscardHandler)))
	conns := make([]net.Conn, limit)
	for i := range conns {
		conns[i] = dial(t, address)
		if _, err := fmt.Fprint(conns[i], "DELETE / HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
			t.Fatal(err)
		}
		<-inFlight
	}
	if n, err := dial(t, address).Read(make([]byte, 1)); err == nil {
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
	late := dial(t, address) // evicts an idle one
	if _, err := fmt.Fprint(late, "GET / HTTP/1.1\r\nHost: localhost\r\n\r\n"); err != nil {
		t.Fatal(err)
	}
	if _, err := late.Read(make([]byte, 1)); err != nil {
		t.Error(err)
	}
}

func TestOverloadReturns503AndHealthProbesWork(t *testing.T) {
	t.Parallel()
	inFlight, proceed := make(chan struct{}), make(chan struct{})
	handler := limitRequests(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if !isHealthProbe(r) {
			inFlight <- struct{}{}
			<-proceed
		}
	}), MaxBody, isHealthProbe)
	var requests sync.WaitGroup
	send := func(path string, body io.Reader) *httptest.ResponseRecorder {
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, httptest.NewRequest(http.MethodPut, path, body))
		return w
	}
	begin := func(n int, body func() io.Reader) {
		for range n {
			requests.Go(func() { send("/v1/virtual-servers/web/real-servers", body()) })
			<-inFlight
		}
	}
	rejected := func(what string, body io.Reader) {
		t.Helper()
		if w := send("/v1/virtual-servers/web/real-servers", body); w.Code != http.StatusServiceUnavailable ||
			w.Header().Get("Retry-After") != "1" || w.Header().Get("Content-Type") != problemType {
			t.Errorf("%s was answered %d %v", what, w.Code, w.Header())
		}
	}
	unsized := func() io.Reader { return io.MultiReader() } // of unknown length
	begin(maxLargeRequests, unsized)
	rejected("another that may be large", unsized())
	rejected("another that is large", strings.NewReader(strings.Repeat("x", MaxBody+1)))
	begin(maxRequests-maxLargeRequests, func() io.Reader { return strings.NewReader("") })
	rejected("one more", strings.NewReader(""))
	if w := send("/livez", nil); w.Code != http.StatusOK {
		t.Errorf("/livez answered %d", w.Code)
	}
	close(proceed)
	requests.Wait()
	requests.Go(func() { <-inFlight })
	if w := send("/", nil); w.Code != http.StatusOK {
		t.Errorf("after it all answered %d", w.Code)
	}
	requests.Wait()
}

func TestSlowHeadersAreCutOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(t)
		conn := listeningInMemory(t, noConnectionLimit, f.handler)()
		if _, err := fmt.Fprint(conn, "GET /v1/status HTTP/1.1\r\nHost: localhost\r\n"); err != nil {
			t.Fatal(err)
		}
		if err := conn.SetReadDeadline(time.Now().Add(10 * readHeaderTimeout)); err != nil {
			t.Fatal(err)
		}
		if answer, err := io.ReadAll(conn); err != nil || strings.HasPrefix(string(answer), "HTTP/1.1 2") {
			t.Errorf("after a while it said %q, %v", answer, err)
		}
	})
}
