package httpserver

import (
	"crypto/x509"
	"testing"
	"time"
)

func TestAVerifiedChainIsTrustedOnlyWhileItIsValidAndItsRootIsListed(t *testing.T) {
	t.Parallel()
	newRoot := func() (*x509.Certificate, *x509.CertPool) {
		pair, _ := selfSigned(t, time.Now().Add(time.Hour))
		root, err := x509.ParseCertificate(pair.Certificate[0])
		if err != nil {
			t.Fatal(err)
		}
		roots := x509.NewCertPool()
		roots.AddCert(root)
		return root, roots
	}
	root, listed := newRoot()
	_, replaced := newRoot()
	for name, tt := range map[string]struct {
		from, until time.Duration
		roots       *x509.CertPool
		want        bool
	}{
		"unchanged":     {-time.Hour, time.Hour, listed, true},
		"expired":       {-time.Hour, -time.Minute, listed, false},
		"not valid yet": {time.Minute, time.Hour, listed, false},
		"CA replaced":   {-time.Hour, time.Hour, replaced, false},
		"no CA":         {-time.Hour, time.Hour, x509.NewCertPool(), false},
	} {
		leaf := &x509.Certificate{NotBefore: time.Now().Add(tt.from), NotAfter: time.Now().Add(tt.until)}
		if got := stillTrusted([]*x509.Certificate{leaf, root}, tt.roots); got != tt.want {
			t.Errorf("%s: trusted = %t, want %t", name, got, tt.want)
		}
	}
}
