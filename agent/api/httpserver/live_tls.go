package httpserver

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"log/slog"
	"net/http"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/api/filecache"
)

// liveTLS follows a listener's TLS files. The server certificate grants clients nothing, so the last usable one stays
// in use, for example between the two writes of a renewal. The client CAs grant access, so only the current file counts.
type liveTLS struct {
	files       TLSFiles
	certificate *filecache.Cache[tls.Certificate]
	clientCAs   *filecache.Cache[*x509.CertPool]
}

// liveTLSKey is the context key of the listener's *liveTLS.
type liveTLSKey struct{}

func newLiveTLS(files TLSFiles, log *slog.Logger) (*liveTLS, error) {
	usable, err := files.keyPair()
	if err != nil {
		return nil, err
	}

	report := func(err error) { log.Error("invalid TLS file", "error", err) }
	certificate, errCertificate := filecache.New(func() (tls.Certificate, error) {
		pair, err := files.keyPair()
		if err != nil {
			return usable, fmt.Errorf("the previous server certificate is still in use: %w", err)
		}
		usable = pair
		return pair, nil
	}, report, files.Cert, files.Key)

	clientCAs, errCAs := filecache.New(func() (*x509.CertPool, error) {
		pool, err := files.clientCAs()
		if err != nil {
			err = fmt.Errorf("all client certificates are rejected: %w", err)
		}
		return pool, err
	}, report, files.ClientCA)

	return &liveTLS{files, certificate, clientCAs}, errors.Join(errCertificate, errCAs)
}

// config returns the configuration for a handshake. With acceptsTokens, a client certificate is optional.
func (l *liveTLS) config(acceptsTokens bool) *tls.Config {
	config := &tls.Config{
		MinVersion:   tls.VersionTLS13,
		Certificates: []tls.Certificate{l.certificate.Get()},
		NextProtos:   []string{"h2", "http/1.1"},
	}
	if l.files.AllowTLS12 {
		config.MinVersion = tls.VersionTLS12
	}
	if l.files.ClientCA != "" {
		config.ClientCAs = l.clientCAs.Get()
		config.ClientAuth = tls.RequireAndVerifyClientCert
		if acceptsTokens {
			config.ClientAuth = tls.VerifyClientCertIfGiven
		}
	}
	return config
}

// ReverifyClient checks the verified certificate of a request against the current CAs and time. The handshake is not
// enough, because a connection can outlive both the certificate and its CA.
func ReverifyClient(r *http.Request) error {
	l, _ := r.Context().Value(liveTLSKey{}).(*liveTLS)
	if l == nil {
		return nil // not served by a Server, so there are no files to follow
	}

	roots := l.clientCAs.Get()
	if stillTrusted(r.TLS.VerifiedChains[0], roots) {
		return nil
	}

	intermediates := x509.NewCertPool()
	for _, certificate := range r.TLS.PeerCertificates[1:] {
		intermediates.AddCert(certificate)
	}
	_, err := r.TLS.PeerCertificates[0].Verify(x509.VerifyOptions{
		Roots: roots, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth},
	})
	return err
}

// stillTrusted reports whether a chain that the handshake verified is within its validity period and still ends at one of
// the roots. That saves checking its signatures again, which would happen several times a second for an open stream.
func stillTrusted(chain []*x509.Certificate, roots *x509.CertPool) bool {
	now := time.Now()
	isOutsideValidity := func(c *x509.Certificate) bool { return now.Before(c.NotBefore) || now.After(c.NotAfter) }
	if slices.ContainsFunc(chain, isOutsideValidity) {
		return false
	}

	// A pool has no lookup, but only its members verify with a chain of one.
	found, err := chain[len(chain)-1].Verify(x509.VerifyOptions{Roots: roots, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}})
	return err == nil && len(found[0]) == 1
}
