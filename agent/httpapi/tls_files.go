package httpapi

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"os"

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

// Certificates returns the listener's certificate and that of the client CA, as they are on disk. If a file has
// several, it is the first one for the listener, and the one that expires last for the CA.
func (f TLSFiles) Certificates() (all []spec.Certificate) {
	if pair, err := f.keyPair(); err == nil { // Check reports errors
		all = append(all, spec.Certificate{File: f.Cert, Begins: pair.Leaf.NotBefore, Ends: pair.Leaf.NotAfter})
	}

	data, err := os.ReadFile(f.ClientCA)
	if err != nil {
		return all
	}

	c := spec.Certificate{File: f.ClientCA}
	roots, _ := pemfile.Certificates(data)
	for _, a := range roots {
		if a.NotAfter.After(c.Ends) {
			c.Begins, c.Ends = a.NotBefore, a.NotAfter
		}
	}
	if !c.Ends.IsZero() {
		all = append(all, c)
	}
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
	return pemfile.KeyPair(certificate, key)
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
	pool, err := pemfile.Pool(data)
	if err != nil {
		return x509.NewCertPool(), fmt.Errorf("read client_ca_file %s: %w", f.ClientCA, err)
	}
	return pool, nil
}
