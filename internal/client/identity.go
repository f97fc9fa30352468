package client

import (
	"crypto/tls"
	"crypto/x509"
	"net/url"
	"slices"
)

// identityPrefix and a director's name form the URI that identifies it in a certificate. Such a certificate can be issued
// before the director has an address.
const identityPrefix = "urn:lvs-director:"

// acceptIdentity makes a configuration accept a certificate that is either for the host or has the director's identity.
func acceptIdentity(config *tls.Config, host, director string) {
	roots := config.RootCAs
	config.InsecureSkipVerify = true // VerifyConnection replaces the default verification
	config.VerifyConnection = func(s tls.ConnectionState) error {
		leaf := s.PeerCertificates[0]
		options := x509.VerifyOptions{Roots: roots, Intermediates: x509.NewCertPool(), DNSName: host}
		for _, cert := range s.PeerCertificates[1:] {
			options.Intermediates.AddCert(cert)
		}

		isIdentity := func(u *url.URL) bool { return u.String() == identityPrefix+director }
		if slices.ContainsFunc(leaf.URIs, isIdentity) {
			options.DNSName = ""
		}

		if _, err := leaf.Verify(options); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: s.PeerCertificates, Err: err}
		}
		return nil
	}
}
