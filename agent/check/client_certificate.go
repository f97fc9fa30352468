package check

import (
	"crypto/x509"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// clientCertificate returns the certificate in the client chains of a check that expires first, or nil.
func clientCertificate(v *spec.Probes) (first *x509.Certificate) {
	for _, text := range v.ClientCertificates() {
		chain, _ := pemfile.Certificates([]byte(text)) // the probe reports an unusable certificate
		for _, c := range chain {
			first = firstToExpire(first, c)
		}
	}
	return first
}

// firstToExpire returns one of two certificates, either of which may be nil.
func firstToExpire(a, b *x509.Certificate) *x509.Certificate {
	if a == nil {
		return b
	}
	if b != nil && b.NotAfter.Before(a.NotAfter) {
		return b
	}
	return a
}
