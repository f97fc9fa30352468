package probe

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"strings"

	"github.com/go-sql-driver/mysql"
)

// inspectionUser is the name under which inspectMySQLTLS appears in the server's log. It is not the check's user, whose
// account a server may lock after failed logins.
const inspectionUser = "lvs-agent-tls-inspection"

// abortedForTLS reports whether a login ended before its handshake because of TLS.
func abortedForTLS(err error) bool {
	// crypto/tls has no exported type for alerts, such as the one for an unsupported version.
	return errors.Is(err, mysql.ErrNoTLS) || tlsReason(err) != nil || strings.Contains(err.Error(), "tls: ")
}

var errOldTLS = errors.New("the server does not support the minimum_version of TLS")

// inspectMySQLTLS returns why the server's TLS is not acceptable, without aborting the handshake.
//
// A client that rejects a certificate aborts it. The server counts that against the director's address, and blocks it after
// max_connect_errors, until an operator intervenes. A denied login does not count. So this accepts any server, sends it no
// credentials, and verifies the connection afterward.
func inspectMySQLTLS(ctx context.Context, s databaseSession) error {
	var seen *tls.ConnectionState
	lenient := s.tls.Clone()
	lenient.InsecureSkipVerify = true
	lenient.MinVersion = tls.VersionTLS12
	lenient.Certificates = nil
	lenient.VerifyConnection = func(state tls.ConnectionState) error {
		seen = &state
		return nil
	}

	config := mysql.NewConfig()
	config.User = inspectionUser
	config.TLS = lenient
	config.AllowFallbackToPlaintext = true

	conn, err := connectMySQL(ctx, s.conn, config)
	if err == nil {
		_ = conn.Close() // the server has an anonymous user
	}

	// Any other error, such as that of a blocked host, comes before the server has said whether it offers TLS.
	completedHandshake := err == nil || isAccessDenied(err)

	switch {
	case seen != nil:
		return verifyConnection(s.tls, *seen)
	case completedHandshake:
		return mysql.ErrNoTLS
	}
	return err
}

func isAccessDenied(err error) bool {
	const accessDenied, accessDeniedWithoutPassword = 1045, 1698

	response, responded := errors.AsType[*mysql.MySQLError](err)
	if !responded {
		return false
	}
	return response.Number == accessDenied || response.Number == accessDeniedWithoutPassword
}

// verifyConnection applies the checks that crypto/tls would have made with a configuration from tlsConfig.
func verifyConnection(config *tls.Config, state tls.ConnectionState) error {
	if state.Version < config.MinVersion {
		return errOldTLS
	}

	if !config.InsecureSkipVerify {
		options := x509.VerifyOptions{Roots: config.RootCAs, DNSName: config.ServerName, Intermediates: x509.NewCertPool()}
		for _, certificate := range state.PeerCertificates[1:] {
			options.Intermediates.AddCert(certificate)
		}
		if _, err := state.PeerCertificates[0].Verify(options); err != nil {
			return &tls.CertificateVerificationError{UnverifiedCertificates: state.PeerCertificates, Err: err}
		}
	}
	return config.VerifyConnection(state)
}
