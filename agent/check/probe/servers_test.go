package probe

import (
	"crypto/tls"
	"encoding/pem"
	"io"
	"net"
	"net/http/httptest"
	"net/netip"
	"regexp"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/probetest"
)

const (
	// longTimeout is the timeout of checks that should finish before it.
	longTimeout = 20 * time.Second
	// shortTimeout is the timeout of checks that should run into it.
	shortTimeout = 100 * time.Millisecond

	// one is the address of a server that a fake dialer reaches.
	one = "192.0.2.21:80"
)

// probeServer runs one round of a check, and returns the text for the user.
func probeServer(t *testing.T, timeout time.Duration, check ServerCheck) string {
	t.Helper()
	ctx, cancel := WithTimeout(t.Context(), timeout)
	defer cancel()
	return text(Network{}.Server(ctx, check))
}

// text returns the text for the user, without the user that ran a script.
func text(err error) string {
	if err == nil {
		return "passed"
	}
	return asWhom.ReplaceAllString(err.Error(), "")
}

var asWhom = regexp.MustCompile(` \(run as [\w-]+, without capabilities\)`)

func key(address string) spec.ServerKey {
	return spec.ServerKey{VirtualServer: "web", Address: netip.MustParseAddrPort(address)}
}

// serve passes each connection to handle, and returns the address.
func serve(t *testing.T, handle func(net.Conn)) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = l.Close() })
	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go func() {
				defer func() { _ = conn.Close() }()
				handle(conn)
			}()
		}
	}()
	return l.Addr().String()
}

// endless responds to a request with beginning, and then repeats more forever.
func endless(beginning, more string) func(net.Conn) {
	return func(c net.Conn) {
		probetest.Raw(beginning)(c)
		for {
			if _, err := io.WriteString(c, more); err != nil {
				return
			}
		}
	}
}

// endlessly repeats a text without end.
func endlessly(text string) func(net.Conn) {
	return func(c net.Conn) {
		for {
			if _, err := io.WriteString(c, text); err != nil {
				return
			}
		}
	}
}

// selfSigned returns a self-signed certificate for 127.0.0.1, ::1, example.com and *.example.com, also as PEM.
func selfSigned(t *testing.T) (server *tls.Config, ca string) {
	t.Helper()
	web := httptest.NewUnstartedServer(nil)
	web.StartTLS()
	defer web.Close()
	return &tls.Config{Certificates: web.TLS.Certificates, MinVersion: tls.VersionTLS12},
		string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}))
}

// hangUp closes the connection without a response. It reads first, to avoid a reset.
func hangUp(c net.Conn) {
	_ = c.(*net.TCPConn).CloseWrite()
	_, _ = io.Copy(io.Discard, c)
}
