package install

import (
	"bytes"
	"crypto/x509"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/newfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// RenewCA extends the CA in dir, even after it has expired. The CA keeps its name and key, so both of its certificates verify
// everything that it has signed, and hosts can get the new one in any order.
func RenewCA(dir string) (Renewed, error) {
	ca, text, err := loadCA(dir)
	if err != nil {
		return Renewed{}, err
	}

	path := filepath.Join(dir, caFile)
	if !pemfile.IsRoot(ca.cert) {
		return Renewed{}, fmt.Errorf("%s is an intermediate CA: have %q renew it for the same key, and replace the file", path, ca.cert.Issuer)
	}

	now := time.Now()
	if ca.cert.NotAfter.After(now.Add(caLifetime)) {
		return Renewed{File: path, Ends: ca.cert.NotAfter, Note: "the CA is unchanged, because a renewal would not extend it"}, nil
	}

	next := *ca.cert
	next.SerialNumber = nil // x509.CreateCertificate chooses a new one
	next.SignatureAlgorithm = x509.UnknownSignatureAlgorithm
	next.NotBefore, next.NotAfter = now.Add(-clockSkew), now.Add(caLifetime)

	cert, err := clusterCA{cert: &next, key: ca.key}.sign(&next, ca.key.Public())
	if err != nil {
		return Renewed{}, err
	}

	const note = "now renew the certificates of every director, and copy " + caFile + " to Terraform and the other clients"
	return Renewed{File: path, Ends: next.NotAfter, Note: note}, newfile.Replace(path, withRenewedCAs(text, cert))
}

// withRenewedCAs returns the trusted CAs, each replaced by its version in offered if that is valid longer. It never adds or
// removes a CA, because an operator may have edited the list.
func withRenewedCAs(trusted, offered []byte) []byte {
	before, _ := pemfile.Certificates(trusted) // an unusable file stays as it is
	candidates, _ := pemfile.Certificates(offered)

	after := slices.Clone(before)
	for i := range after {
		for _, c := range candidates {
			if isSameCA(c, after[i]) && c.NotAfter.After(after[i].NotAfter) {
				after[i] = c
			}
		}
	}
	if slices.Equal(before, after) {
		return trusted
	}

	var text []byte
	for _, c := range after {
		text = append(text, encodeCertificate(c.Raw)...)
	}
	return text
}

func isSameCA(a, b *x509.Certificate) bool {
	return bytes.Equal(a.RawSubject, b.RawSubject) && bytes.Equal(a.RawSubjectPublicKeyInfo, b.RawSubjectPublicKeyInfo)
}

// renewedCAFile returns the new ca.pem for dir, or nothing if offered renews none of its CAs.
func renewedCAFile(dir string, offered []byte) []file {
	trusted, _ := os.ReadFile(filepath.Join(dir, caFile)) // a missing file has nothing to renew
	if text := withRenewedCAs(trusted, offered); !bytes.Equal(text, trusted) {
		return []file{{caFile, text}}
	}
	return nil
}

// checkCALasts returns an error if a CA expires so soon that new certificates do not solve the problem. ca is nil if it is not known.
func checkCALasts(ca *x509.Certificate, now time.Time) error {
	if ca == nil {
		return nil
	}
	if when := spec.EndsSoon(ca.NotBefore, ca.NotAfter, now); when != "" {
		return fmt.Errorf("the CA %s, and no certificate can outlast it: %s", when, spec.RenewCA)
	}
	return nil
}
