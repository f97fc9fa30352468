package httpserver

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"math/big"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/filecache"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestReplacedCertificateIsServed(t *testing.T) {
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
	base := serve(t, TLSFiles{Cert: cert, Key: key}, false, respondOK)
	shown := func() string {
		conn, err := tls.Dial("tcp", strings.TrimPrefix(base, "https://"), &tls.Config{RootCAs: pool(t, ca)})
		if err != nil {
			return err.Error()
		}
		defer func() { _ = conn.Close() }()
		return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
	}
	first := shown()
	if err := os.WriteFile(cert, []byte("half a certificate"), 0o600); err != nil {
		t.Fatal(err)
	}
	time.Sleep(filecache.RetryInterval + 100*time.Millisecond)
	if got := shown(); got != first {
		t.Errorf("while its file is written %s is shown, want %s", got, first)
	}
	if _, _, err := ca.Issue("server", netip.MustParseAddr("127.0.0.1")); err != nil {
		t.Fatal(err)
	}
	await(t, "the new certificate is shown", func() bool { got := shown(); return got != first })
}

func TestTLS12NeedsAllowTLS12(t *testing.T) {
	t.Parallel()
	ca, err := lab.NewCA(t.TempDir())
	if err != nil {
		t.Fatal(err)
	}
	cert, key, err := ca.Issue("server", netip.MustParseAddr("127.0.0.1"))
	if err != nil {
		t.Fatal(err)
	}
	for _, allowed := range []bool{false, true} {
		base := serve(t, TLSFiles{Cert: cert, Key: key, AllowTLS12: allowed}, false, respondOK)
		conn, err := tls.Dial("tcp", strings.TrimPrefix(base, "https://"),
			&tls.Config{RootCAs: pool(t, ca), MaxVersion: tls.VersionTLS12})
		if err == nil {
			_ = conn.Close()
		}
		if (err == nil) != allowed {
			t.Errorf("TLS 1.2, allowed %t: %v", allowed, err)
		}
	}
}

func TestAnExpiredClientCertificateIsRejected(t *testing.T) {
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
	for name, tt := range map[string]struct {
		until    time.Time
		rejected bool
	}{
		"expired": {time.Now().Add(-time.Minute), true},
		"good":    {time.Now().Add(time.Hour), false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			own, clientCA := selfSigned(t, tt.until)
			base := serve(t, TLSFiles{Cert: cert, Key: key, ClientCA: clientCA}, false, respondOK)
			client := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{RootCAs: pool(t, ca),
				Certificates: []tls.Certificate{own}}}}
			defer client.CloseIdleConnections()
			answer, err := client.Get(base + "/v1/status")
			if err == nil {
				_ = answer.Body.Close()
			}
			if rejected := err != nil; rejected != tt.rejected || rejected &&
				!strings.Contains(err.Error(), "expired certificate") {
				t.Errorf("it was let in: %t, %v", err == nil, err)
			}
		})
	}
}

// selfSigned returns a client certificate that is its own CA, and the file of that CA.
func selfSigned(t *testing.T, until time.Time) (tls.Certificate, string) {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{
		SerialNumber: big.NewInt(1), Subject: pkix.Name{CommonName: "client"}, NotBefore: until.Add(-24 * time.Hour),
		NotAfter: until,
		IsCA:     true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageDigitalSignature | x509.KeyUsageCertSign,
		ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, &key.PublicKey, key)
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(t.TempDir(), "client-ca.pem")
	if err := os.WriteFile(path, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}), 0o600); err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key}, path
}

func await(t *testing.T, what string, condition func() bool) {
	t.Helper()
	for deadline := time.Now().Add(20 * time.Second); !condition(); time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("waited in vain until %s", what)
		}
	}
}
