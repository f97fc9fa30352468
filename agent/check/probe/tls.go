package probe

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/truststore"
	"github.com/lvs-director/terraform-provider-lvs/internal/files/pemfile"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// tlsConfig returns the TLS configuration of a probe. host is the one in the request, or "".
func tlsConfig(ctx context.Context, check spec.TLSCheck, host string, server netip.Addr) (*tls.Config, error) {
	config := &tls.Config{
		ServerName:         serverName(check, host, server),
		MinVersion:         tls.VersionTLS12,
		InsecureSkipVerify: !check.Verify, // requested with verify = false
		VerifyConnection: func(state tls.ConnectionState) error {
			leaf := state.PeerCertificates[0]
			now := time.Now()
			traceExpiry(ctx, imminentExpiry(leaf, check, now))
			traceExpiry(ctx, imminentCAExpiry(state.VerifiedChains, now))
			return checkValidity(leaf, check.MinValidity.Std(), now)
		},
	}
	if check.MinimumVersion == spec.TLS13 {
		config.MinVersion = tls.VersionTLS13
	}

	if check.ClientCertPEM != "" {
		certificate, err := pemfile.KeyPair([]byte(check.ClientCertPEM), []byte(check.ClientKeyPEM))
		if err != nil {
			return nil, fmt.Errorf("the client certificate cannot be used: %s", oneLine(err.Error()))
		}
		config.Certificates = []tls.Certificate{certificate}
	}

	if check.CACertPEM != "" {
		authorities, err := pemfile.Pool([]byte(check.CACertPEM))
		if err != nil {
			return nil, fmt.Errorf("ca_cert_pem cannot be used: %s", oneLine(err.Error()))
		}
		config.RootCAs = authorities
	} else if check.Verify {
		config.RootCAs = truststore.Pool()
	}

	return config, nil
}

func serverName(check spec.TLSCheck, host string, server netip.Addr) string {
	switch name, _, err := net.SplitHostPort(host); {
	case check.ServerName != "":
		return check.ServerName
	case host == "":
		return server.String()
	case err == nil:
		return name
	}
	return host
}

// validityError is the error of a certificate that expires too soon.
type validityError struct{ left, least time.Duration }

func (e validityError) Error() string {
	if e.left <= 0 {
		return "the certificate has expired"
	}
	return fmt.Sprintf("the certificate expires in %s, want at least %s", e.left.Truncate(time.Second), e.least)
}

// checkValidity reports a certificate that expires sooner than allowed. If there is no minimum, only verification
// checks its dates.
func checkValidity(certificate *x509.Certificate, least time.Duration, now time.Time) error {
	if left := certificate.NotAfter.Sub(now); least > 0 && left < least {
		return validityError{left: left, least: least}
	}
	return nil
}

// tlsReason returns a reason for the user, or nil if the error is not about TLS.
func tlsReason(err error) error {
	if validity, ok := errors.AsType[validityError](err); ok {
		return misleadingError{validity}
	}
	if bad, ok := errors.AsType[*tls.CertificateVerificationError](err); ok {
		return misleadingError{fmt.Errorf("the certificate is rejected: %s", oneLine(bad.Err.Error()))}
	}
	if isHandshakeFailure(err) {
		return errors.New("remote error: tls: handshake failure: the server may require client_cert_pem, another server_name, " +
			"or an unsupported cipher suite such as DHE")
	}
	if header, ok := errors.AsType[tls.RecordHeaderError](err); ok {
		return fmt.Errorf("the response is not TLS: %s", oneLine(header.Msg))
	}
	return nil
}
