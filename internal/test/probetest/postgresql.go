package probetest

import (
	"fmt"
	"io"
	"net"
	"net/netip"

	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
)

// PatroniResponds responds as a health check endpoint of Patroni does.
func PatroniResponds(status int, state, role string, paused bool) Handler {
	return Raw(fmt.Sprintf("HTTP/1.0 %d X\r\nContent-Type: application/json\r\n\r\n"+
		`{"state": %q, "role": %q, "pause": %t, "database_system_identifier": "7", "patroni": {"scope": "main"}}`, status, state, role, paused))
}

// Responses of /primary.
var (
	PatroniLeads    = PatroniResponds(200, "running", "primary", false)
	PatroniPaused   = PatroniResponds(200, "running", "primary", true)
	PatroniPromotes = PatroniResponds(200, "running", "replica", false)
	PatroniFollows  = PatroniResponds(503, "running", "replica", false)
	PatroniLockless = PatroniResponds(503, "running", "master", false)
	PatroniDemotes  = PatroniResponds(503, "stopped", "demoted", false)
	NotPatroni      = Raw("HTTP/1.0 503 X\r\nContent-Type: application/json\r\n\r\n" + `{"state": "running", "role": "replica"}`)
)

// ServePrimary is a PostgreSQL primary.
func ServePrimary(conn net.Conn) { _ = backend.Database{}.ServePostgreSQL(conn) }

// ServeReplica is a PostgreSQL replica.
func ServeReplica(conn net.Conn) { _ = backend.Database{Replica: true}.ServePostgreSQL(conn) }

// SilentPooler responds to no query, and to a login only if logsIn is set.
func SilentPooler(logsIn bool) Handler {
	return func(conn net.Conn) {
		if logsIn {
			server := pgproto3.NewBackend(conn, conn)
			_, _ = server.ReceiveStartupMessage()
			server.Send(&pgproto3.AuthenticationOk{})
			server.Send(&pgproto3.ReadyForQuery{TxStatus: 'I'})
			_ = server.Flush()
		}
		_, _ = io.Copy(io.Discard, conn)
	}
}

// ConnectPatroniHost connects to a host that has PostgreSQL on loopback, and Patroni only on its own address.
func ConnectPatroniHost(address string, database, patroni Handler) (net.Conn, error) {
	return map[string]Handler{"127.0.0.1:5432": database, "192.0.2.11:8008": patroni}[address].Connect()
}

// PatroniListeners is the probe.Network.Listeners of that host.
func PatroniListeners(uint16) ([]netip.Addr, error) {
	return []netip.Addr{netip.MustParseAddr("192.0.2.11")}, nil
}

// CheckWithPatroni returns a check for the primary on that host.
func CheckWithPatroni(password spec.Secret) *spec.DatabaseCheck {
	return &spec.DatabaseCheck{Port: new(5432), User: "monitor", Password: password, Role: spec.RolePrimary, Patroni: new(spec.DefaultPatroniCheck())}
}
