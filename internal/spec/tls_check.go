package spec

import (
	"encoding/json/jsontext"
	"encoding/json/v2"
	"net/netip"
	"strings"
	"time"

	"golang.org/x/net/http/httpguts"

	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
)

// TLSVersion is a version of TLS.
type TLSVersion string

// The TLS versions that a check can require.
const (
	TLS12 TLSVersion = "1.2"
	TLS13 TLSVersion = "1.3"
)

// TLSVersions lists every TLSVersion.
func TLSVersions() []string { return []string{string(TLS12), string(TLS13)} }

// TLSCheck configures a probe's TLS connection and the verification of the server's certificate.
type TLSCheck struct {
	ServerName          string     `json:"server_name,omitempty" required:"false" doc:"server name to request (SNI) and to verify the certificate against; defaults to the request's host without its port, or else the address"`
	CACertPEM           string     `json:"ca_cert_pem,omitempty" required:"false" doc:"PEM certificates of the CAs that are trusted to sign the server's certificate; defaults to the director's system CAs"`
	MinimumVersion      TLSVersion `json:"minimum_version" enum:"1.2,1.3" required:"false" default:"1.2" doc:"lowest TLS version that passes"`
	Verify              bool       `json:"verify" required:"false" default:"true" doc:"whether the certificate must be signed by a trusted CA and match the name"`
	MinValidity         Duration   `json:"min_validity" required:"false" doc:"default 0s; a certificate that expires sooner fails; up to 8760h"`
	ClientCertPEM       string     `json:"client_cert_pem,omitempty" required:"false" doc:"PEM client certificate and chain that the agent presents if the server requests one; none if omitted"`
	ClientKeyPEM        Secret     `json:"client_key_pem_wo,omitempty" required:"false" doc:"PEM key of the client certificate, required with one; write-only"`
	ClientKeyPEMVersion int        `json:"client_key_pem_wo_version,omitzero" required:"false" doc:"version number that you choose for client_key_pem_wo; returned in responses"`
}

const longestValidity = 365 * 24 * time.Hour

// DefaultTLSCheck returns a TLS check with all defaults applied.
func DefaultTLSCheck() TLSCheck { return TLSCheck{MinimumVersion: TLS12, Verify: true} }

// UnmarshalJSONFrom fills in the defaults.
func (v *TLSCheck) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type plain TLSCheck
	*v = DefaultTLSCheck()
	return json.UnmarshalDecode(dec, (*plain)(v))
}

// Validate reports all invalid fields.
func (v *TLSCheck) Validate() FieldErrors {
	var errs FieldErrors
	if !isServerName(v.ServerName) {
		errs.add("/server_name", "%q is not a name or an address: write www.example.com, without a port", v.ServerName)
	}
	errs.caCertificates("/ca_cert_pem", v.CACertPEM)
	errs.oneOf("/minimum_version", string(v.MinimumVersion), TLSVersions())
	if d := v.MinValidity.Std(); d < 0 || d > longestValidity {
		errs.add("/min_validity", "%s is out of range: use 0s to %s", v.MinValidity, Duration(longestValidity))
	}
	v.validateClient(&errs)
	return errs
}

// isServerName reports whether a text is empty, an IP address, or a host name without a port.
func isServerName(text string) bool {
	if _, err := netip.ParseAddr(text); err == nil {
		return true
	}
	return httpguts.ValidHostHeader(text) && !strings.ContainsAny(text, ":/@?#%[]")
}

// validateClient validates the client certificate.
func (v *TLSCheck) validateClient(errs *FieldErrors) {
	switch {
	case v.ClientCertPEM == "" && v.ClientKeyPEM == "":
	case v.ClientCertPEM == "":
		errs.add("/client_cert_pem", "the key has no certificate: set the certificate, or remove the key")
	case v.ClientKeyPEM == "":
		errs.add("/client_key_pem_wo", "the certificate's key is required, because none is stored")
	default:
		if _, err := pemfile.KeyPair([]byte(v.ClientCertPEM), []byte(v.ClientKeyPEM)); err != nil {
			errs.add("/client_cert_pem", "the certificate and its key cannot be used: %s", err)
		}
	}
}

// caCertificates validates a field with CA certificates in PEM.
func (e *FieldErrors) caCertificates(pointer, text string) {
	if text == "" {
		return
	}
	if _, err := pemfile.Certificates([]byte(text)); err != nil {
		e.add(pointer, "%s", err)
	}
}

func (v *TLSCheck) secrets() []secretField {
	if v == nil || v.ClientCertPEM == "" {
		return nil
	}
	return []secretField{{"/client_key_pem_wo", &v.ClientKeyPEM, v.ClientKeyPEMVersion}}
}
