package httpserver

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// TLSFiles has the names of a listener's PEM files. Without any it serves plain HTTP.
type TLSFiles struct {
	Cert, Key, ClientCA string
	// AllowTLS12 accepts TLS 1.2 as well as 1.3.
	AllowTLS12 bool
}

func (f TLSFiles) enabled() bool { return f.Cert != "" || f.Key != "" }

// Check reports what is wrong with the files.
func (f TLSFiles) Check() error {
	if !f.enabled() {
		return nil
	}
	if _, err := f.keyPair(); err != nil {
		return err
	}
	_, err := f.clientCAs()
	return err
}

// Certificates returns the validity of the certificate with its intermediates, and that of the CA, as they are on disk. Of
// several CAs, the certificate's issuer counts, or else the one that expires last.
func (f TLSFiles) Certificates() (all []spec.Certificate) {
	roots := readCertificates(f.ClientCA)
	ca := pemfile.LastToExpire(roots)

	if pair, err := f.keyPair(); err == nil { // Check reports errors
		chain := withIntermediates(pair.Leaf, readCertificates(f.Cert))
		first := pemfile.FirstToExpire(chain)
		all = append(all, spec.Certificate{File: f.Cert, Begins: first.NotBefore, Ends: first.NotAfter})

		if issuer := pemfile.Issuer(chain[len(chain)-1], roots); issuer != nil {
			ca = issuer
		}
	}

	if ca != nil && f.ClientCA != f.Cert {
		all = append(all, spec.Certificate{File: f.ClientCA, Begins: ca.NotBefore, Ends: ca.NotAfter, CA: true})
	}
	return all
}

// withIntermediates returns the chain of a leaf without the root, of which the other side uses its own copy.
func withIntermediates(leaf *x509.Certificate, candidates []*x509.Certificate) []*x509.Certificate {
	chain := []*x509.Certificate{leaf}
	for {
		issuer := pemfile.Issuer(chain[len(chain)-1], candidates)
		if issuer == nil || pemfile.IsRoot(issuer) || slices.Contains(chain, issuer) {
			return chain
		}
		chain = append(chain, issuer)
	}
}

// readCertificates returns nothing for an unusable file, which Check reports.
func readCertificates(path string) []*x509.Certificate {
	data, err := os.ReadFile(path)
	if err != nil {
		return nil
	}
	all, _ := parsedCertificates.get(func() ([]*x509.Certificate, error) { return pemfile.Certificates(data) }, data)
	return all
}

// keyPair reads the listener's certificate and its key.
func (f TLSFiles) keyPair() (_ tls.Certificate, err error) {
	defer func() {
		if err != nil {
			err = fmt.Errorf("load the certificate %s and its key %s: %w", f.Cert, f.Key, err)
		}
	}()

	certificate, err := os.ReadFile(f.Cert)
	if err != nil {
		return tls.Certificate{}, err
	}
	key, err := os.ReadFile(f.Key)
	if err != nil {
		return tls.Certificate{}, err
	}
	return parsedKeyPairs.get(func() (tls.Certificate, error) { return pemfile.KeyPair(certificate, key) }, certificate, key)
}

// clientCAs reads the CAs of client certificates. The pool is never nil, which would trust the system's CAs.
func (f TLSFiles) clientCAs() (*x509.CertPool, error) {
	if f.ClientCA == "" {
		return x509.NewCertPool(), nil
	}

	data, err := os.ReadFile(f.ClientCA)
	if err != nil {
		return x509.NewCertPool(), fmt.Errorf("read client_ca_file: %w", err)
	}
	pool, err := parsedPools.get(func() (*x509.CertPool, error) { return pemfile.Pool(data) }, data)
	if err != nil {
		return x509.NewCertPool(), fmt.Errorf("read client_ca_file %s: %w", f.ClientCA, err)
	}
	return pool, nil
}
