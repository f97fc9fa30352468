package probe

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io"
	"strings"
	"syscall"

	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
)

// This file names the setting that a failed login may lack. Advice never changes how a failure counts.

const (
	adviseTLS        = "if the server requires TLS, set tls"
	adviseClientCert = "if the server requires a client certificate, set tls.client_cert_pem"
	adviseDatabase   = "set database to one that the user can connect to"
)

// advised carries advice from a query to the reason of its probe.
type advised struct {
	error
	advice string
}

func (e advised) Unwrap() error { return e.error }

// withAdvice appends the advice for a query's error to the reason that was derived from that error.
func withAdvice(reason, cause error) error {
	if advice := adviceFor(cause); advice != "" {
		return fmt.Errorf("%w; %s", reason, advice)
	}
	return reason
}

func adviceFor(err error) string {
	const certificateRequired = tls.AlertError(116)

	_, wrongName := errors.AsType[x509.HostnameError](err)
	_, unknownCA := errors.AsType[x509.UnknownAuthorityError](err)
	fromQuery, _ := errors.AsType[advised](err)

	switch {
	case wrongName:
		return "set tls.server_name to a name in the certificate"
	case unknownCA:
		return "set tls.ca_cert_pem to the certificate of its CA"
	case isAlert(err, certificateRequired):
		return "set tls.client_cert_pem to a certificate that the server trusts"
	}
	return fromQuery.advice
}

// tlsAdvice names the part of TLS that the check does not use, if any.
func (s databaseSession) tlsAdvice() string {
	switch {
	case s.TLS == nil:
		return adviseTLS
	case s.TLS.ClientCertPEM == "":
		return adviseClientCert
	}
	return ""
}

func (s databaseSession) postgreSQLAdvice(err error) string {
	server, responded := errors.AsType[*pgconn.PgError](err)
	if !responded {
		return ""
	}

	switch server.Code {
	case "28000": // pg_hba.conf, or a missing client certificate
		return s.tlsAdvice()

	case "3D000", "42501": // an unknown database, or no CONNECT privilege
		return adviseDatabase

	case "08P01": // PgBouncer has this code for all of its own errors
		if strings.Contains(server.Message, "SSL required") {
			return s.tlsAdvice()
		}
		if strings.Contains(server.Message, "no such database") {
			return adviseDatabase
		}
	}
	return ""
}

func (s databaseSession) mySQLAdvice(err error) string {
	server, responded := errors.AsType[*mysql.MySQLError](err)
	if !responded {
		return ""
	}

	switch server.Number {
	case 1045, 3159: // an account with REQUIRE SSL gets the same error as for a wrong password
		return s.tlsAdvice()
	case 1044, 1049:
		return adviseDatabase
	}
	return ""
}

// redisAdvice explains a closed connection, which is all that a plaintext client gets from a TLS port.
func (s databaseSession) redisAdvice(err error) string {
	if isClosedByServer(err) {
		return s.tlsAdvice()
	}
	return ""
}

func isClosedByServer(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET) || errors.Is(err, syscall.EPIPE)
}
