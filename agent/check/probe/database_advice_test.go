package probe

import (
	"crypto/tls"
	"net"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestFailedLoginNamesTheMissingSetting(t *testing.T) {
	t.Parallel()
	secure, ca := selfSigned(t)
	secure.ClientAuth = tls.RequireAnyClientCert
	tlsOnly := func(conn net.Conn) { _ = tls.Server(conn, secure).HandshakeContext(t.Context()) }
	pg := func(code, message string) func(net.Conn) {
		return postgreSQLRejects(pgproto3.ErrorResponse{Code: code, Message: message})
	}

	for name, c := range map[string]struct {
		engine spec.DatabaseEngine
		server func(net.Conn)
		tls    *spec.TLSCheck
		want   string
	}{
		"hostssl":                  {spec.PostgreSQL, pg("28000", strings.Repeat("long ", 100)), nil, adviseTLS},
		"dropped database":         {spec.PostgreSQL, pg("3D000", ""), nil, adviseDatabase},
		"PgBouncer with TLS":       {spec.PostgreSQL, pg("08P01", "SSL required"), nil, adviseTLS},
		"PgBouncer's databases":    {spec.PostgreSQL, pg("08P01", "no such database: postgres"), nil, adviseDatabase},
		"require_secure_transport": {spec.MySQL, mySQLRejects(3159), nil, adviseTLS},
		"tls-port":                 {spec.Redis, tlsOnly, nil, adviseTLS},
		"private CA":               {spec.Redis, tlsOnly, &spec.TLSCheck{Verify: true}, "set tls.ca_cert_pem"},
		"another name":             {spec.Redis, tlsOnly, &spec.TLSCheck{Verify: true, CACertPEM: ca, ServerName: "db.test"}, "set tls.server_name"},
		"tls-auth-clients":         {spec.Redis, tlsOnly, &spec.TLSCheck{}, "set tls.client_cert_pem"},
	} {
		check := databaseEngines[c.engine].check(&spec.DatabaseCheck{User: "lvs", TLS: c.tls})
		check.Server = key(serve(t, c.server))
		if got := probeServer(t, 20*time.Second, check); !strings.Contains(got, c.want) {
			t.Errorf("%s: %s, want %q", name, got, c.want)
		}
	}
}
