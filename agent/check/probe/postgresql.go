package probe

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// postgreSQLSettings names every setting that pgconn would otherwise take from files in the home directory.
const postgreSQLSettings = "host=127.0.0.1 port=5432 user=check password=unused passfile=/dev/null sslmode=disable " +
	"sslrootcert='' sslcert='' sslkey=''"

const postgreSQLRoleQuery = "SELECT pg_is_in_recovery(), current_setting('transaction_read_only')"

// postgreSQLWriteQuery needs no privileges. Its first column is true if commits wait for a synchronous standby and none is
// connected. The second is true at the wraparound limit, which PostgreSQL 14 moved from one to three million IDs before
// the end.
const postgreSQLWriteQuery = "SELECT current_setting('synchronous_standby_names') <> ''" +
	" AND current_setting('synchronous_commit') NOT IN ('off', 'local') AND NOT EXISTS (SELECT 1 FROM pg_stat_get_wal_senders())," +
	" 2147483647 - (SELECT max(age(datfrozenxid)) FROM pg_database)" +
	" <= CASE WHEN current_setting('server_version_num')::int < 140000 THEN 1000000 ELSE 3000000 END"

func queryPostgreSQL(ctx context.Context, s databaseSession) (databaseState, error) {
	config, err := postgreSQLConfig(s)
	if err != nil {
		return databaseState{}, err
	}
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		reason := postgreSQLError(err)
		if isClosedReplica(reason) {
			s.reportStandbyLink(ctx, true, nil) // the last reading could never be updated
		}
		return databaseState{}, advised{reason, s.postgreSQLAdvice(err)}
	}
	defer func() { _ = conn.Close(ctx) }() // the result is known

	inRecovery, readOnly, err := queryTwoValues(ctx, conn, postgreSQLRoleQuery)
	if err != nil {
		return databaseState{}, postgreSQLQueryError(ctx, s.Role, err)
	}

	// These queries come last, because a pooler may close the connection after an error.
	defer func() {
		ReportReplication(ctx, func() (spec.Replication, error) { return readPostgreSQLReplication(ctx, conn) })
		s.reportStandbyLink(ctx, inRecovery == "t", postgreSQLLinkReader(conn))
	}()

	// Without the identifier, the Patroni of another cluster is merely not recognized.
	if s.Patroni != nil {
		notesOf(ctx).postgreSQLSystem, _, _ = queryTwoValues(ctx, conn, "SELECT system_identifier, NULL FROM pg_control_system()")
	}

	state := databaseState{replica: inRecovery == "t", readOnly: readOnly == "on"}
	if state.replica || !s.SelectsWriter() {
		return state, nil
	}

	// An error proves nothing here: other databases speak this protocol, and lack these functions.
	lacksStandby, atWraparound, _ := queryTwoValues(ctx, conn, postgreSQLWriteQuery)
	switch {
	case lacksStandby == "t":
		state.writeBlock = "commits wait for a synchronous standby, and none is connected"
	case atWraparound == "t":
		state.writeBlock = "it has run out of transaction IDs, and needs a VACUUM"
	}
	return state, nil
}

func postgreSQLConfig(s databaseSession) (*pgconn.Config, error) {
	unsetPostgreSQLVariables()
	config, err := pgconn.ParseConfig(postgreSQLSettings)
	if err != nil {
		return nil, err
	}

	config.User = s.User
	config.Password = string(s.Password)
	config.Database = cmp.Or(s.Database, "postgres")
	config.TLSConfig = s.tls
	config.RuntimeParams = map[string]string{"application_name": "lvs-agent"}

	build := config.BuildFrontend
	config.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		frontend := build(r, w)
		frontend.SetMaxBodyLen(maxDatabaseResponse) // it allocates what a header announces
		return frontend
	}

	var dialed atomic.Bool
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		// The driver dials again only for a cancel request, which closing the connection makes unnecessary.
		dialedBefore := dialed.Swap(true)
		if dialedBefore {
			return nil, net.ErrClosed
		}
		return s.conn, nil
	}
	return config, nil
}

// unsetPostgreSQLVariables removes libpq's variables from the agent's environment. pgconn always reads them, and no
// setting overrides PGSERVICE. Check scripts and hooks do not inherit that environment, so nothing else uses them.
func unsetPostgreSQLVariables() {
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); strings.HasPrefix(name, "PG") {
			_ = os.Unsetenv(name) // it cannot fail for a name that is set
		}
	}
}

// queryTwoValues runs a query that returns one row with two columns.
func queryTwoValues(ctx context.Context, conn *pgconn.PgConn, query string) (first, second string, err error) {
	results, err := conn.Exec(ctx, query).ReadAll()
	if err != nil {
		return "", "", err
	}
	if len(results) != 1 || len(results[0].Rows) != 1 || len(results[0].Rows[0]) != 2 {
		return "", "", errors.New("the server did not report its role")
	}
	row := results[0].Rows[0]
	return string(row[0]), string(row[1]), nil
}

// postgreSQLError removes the placeholder address that pgconn puts in front of the cause.
func postgreSQLError(err error) error {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		return rejection{server.Message, postgreSQLCause(server)}
	}
	if _, cause, found := strings.Cut(err.Error(), "(127.0.0.1): "); found {
		return reworded{cause, err}
	}
	return err
}

// postgreSQLCause classifies an error by its SQLSTATE (PostgreSQL manual, appendix A).
func postgreSQLCause(e *pgconn.PgError) rejectionCause {
	switch e.Code {
	case "53300": // too_many_connections
		if strings.Contains(e.Message, "for role") { // the limit of the check's user
			return loginRejected
		}
		return serverFull

	case "28000", "28P01", "42501": // pg_hba.conf or an unknown user, the password, a missing privilege
		return loginRejected

	case "57P03": // cannot_connect_now
		// Only the detail tells hot_standby = off from a server that starts. Translations keep the term. A replica
		// that is not ready for hot standby yet adds a hint.
		detail := strings.ReplaceAll(strings.ToLower(e.Detail), "-", " ")
		if strings.Contains(detail, "hot standby") && e.Hint == "" {
			return closedReplica
		}
		return serverStopped

	case "08P01": // PgBouncer has this code for all of its own errors
		if strings.Contains(e.Message, "max_client_conn") {
			return serverFull
		}
		if strings.Contains(e.Message, "authentication failed") {
			return loginRejected
		}
	}
	return serverFails
}

// reworded is an error with another text.
type reworded struct {
	text string
	err  error
}

func (e reworded) Error() string { return e.text }

func (e reworded) Unwrap() error { return e.err }
