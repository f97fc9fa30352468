package httpserver

import (
	"crypto/x509"
	"errors"
	"log/slog"
	"net/http"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func pool(t *testing.T, ca *lab.CA) *x509.CertPool {
	t.Helper()
	pem, err := os.ReadFile(ca.File())
	if err != nil {
		t.Fatal(err)
	}
	p := x509.NewCertPool()
	if !p.AppendCertsFromPEM(pem) {
		t.Fatal("no certificate in " + ca.File())
	}
	return p
}

func TestListenRejectsMissingFiles(t *testing.T) {
	t.Parallel()
	if _, err := listen("127.0.0.1:0", TLSFiles{Cert: "/none", Key: "/none"}, false, 0, http.NotFoundHandler(),
		slog.New(slog.DiscardHandler)); err == nil {
		t.Error("listened without its certificate")
	}
}

// listen opens address, which is host:port or unix:///path, and returns a Server on it.
func listen(address string, files TLSFiles, acceptsTokens bool, limit int, handler http.Handler,
	log *slog.Logger,
) (*Server, error) {
	listener, err := Open(address)
	if err != nil {
		return nil, err
	}
	s, err := NewServer(listener, files, acceptsTokens, limit, handler, log)
	if err != nil {
		return nil, errors.Join(err, listener.Close())
	}
	return s, nil
}

// respondOK responds to every request with 200.
var respondOK = http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})

// serve runs a handler over TLS and returns its URL.
func serve(t *testing.T, files TLSFiles, acceptsTokens bool, handler http.Handler) string {
	t.Helper()
	server, err := listen("127.0.0.1:0", files, acceptsTokens, 0, handler, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	return "https://" + runUntilCleanup(t, server)
}
