package client

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"
)

func selfSigned(t *testing.T, template *x509.Certificate) (tls.Certificate, []byte) {
	t.Helper()
	public, private, _ := ed25519.GenerateKey(nil)
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, private)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func TestCertificateNeedsTheAddressOrTheIdentity(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		change    func(*x509.Certificate)
		untrusted bool
		want      string
	}{
		"identity":         {change: func(*x509.Certificate) {}},
		"address":          {change: func(c *x509.Certificate) { c.URIs, c.IPAddresses = nil, []net.IP{net.IPv4(127, 0, 0, 1)} }},
		"another director": {change: func(c *x509.Certificate) { c.URIs[0].Opaque += "0" }, want: "for another name"},
		"only a DNS name":  {change: func(c *x509.Certificate) { c.URIs, c.DNSNames = nil, []string{"d1"} }, want: "for another name"},
		"another CA":       {change: func(*x509.Certificate) {}, untrusted: true, want: "untrusted CA"},
		"expired":          {change: func(c *x509.Certificate) { c.NotAfter = time.Now().Add(-time.Minute) }, want: "not valid"},
		"for a client":     {change: func(c *x509.Certificate) { c.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth} }, want: "not valid"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			template := &x509.Certificate{NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour),
				URIs: []*url.URL{{Scheme: "urn", Opaque: "lvs-director:d1"}}}
			tt.change(template)
			certificate, ca := selfSigned(t, template)
			if tt.untrusted {
				_, ca = selfSigned(t, template)
			}
			server := httptest.NewUnstartedServer(respondWith(http.StatusOK, "application/json", `{"version":"test"}`))
			server.TLS = &tls.Config{Certificates: []tls.Certificate{certificate}, MinVersion: tls.VersionTLS12}
			server.StartTLS()
			defer server.Close()
			_, err := dialed(t, Config{Name: "d1", Endpoint: server.URL, CACert: ca}).Status(t.Context())
			if (err == nil) != (tt.want == "") || err != nil && !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got %v, want %q", err, tt.want)
			}
		})
	}
}
