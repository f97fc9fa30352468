package httpserver

import (
	"context"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/simnet"
)

const noConnectionLimit = 0

// listening serves a handler with a limit of connections, and returns its address.
func listening(t *testing.T, limit int, handler http.Handler) string {
	t.Helper()
	server, err := listen("127.0.0.1:0", TLSFiles{}, false, limit, handler, slog.New(slog.DiscardHandler))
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
		connect := listeningInMemory(t, limit, respondOK)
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

func TestSlowHeadersAreCutOff(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		conn := listeningInMemory(t, noConnectionLimit, respondOK)()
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
