package check

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"sync/atomic"

	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgproto3"
)

// postgreSQLSettings names every setting that pgconn would otherwise take from the environment or from files.
const postgreSQLSettings = "host=127.0.0.1 port=5432 user=check password=unused passfile=/dev/null sslmode=disable " +
	"sslnegotiation=postgres target_session_attrs=any connect_timeout=0"

func queryPostgreSQL(ctx context.Context, s databaseSession) (databaseState, error) {
	config, err := pgconn.ParseConfig(postgreSQLSettings)
	if err != nil {
		return databaseState{}, err
	}
	config.User, config.Password, config.Database = s.User, string(s.Password), cmp.Or(s.Database, "postgres")
	config.TLSConfig, config.RuntimeParams = s.tls, map[string]string{"application_name": "lvs-agent"}
	build := config.BuildFrontend
	config.BuildFrontend = func(r io.Reader, w io.Writer) *pgproto3.Frontend {
		frontend := build(r, w)
		frontend.SetMaxBodyLen(maxDatabaseResponse) // it allocates what a header announces
		return frontend
	}
	var dialed atomic.Bool
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) {
		if dialed.Swap(true) { // for a cancel request, which the closed connection makes unnecessary
			return nil, net.ErrClosed
		}
		return s.conn, nil
	}
	conn, err := pgconn.ConnectConfig(ctx, config)
	if err != nil {
		return databaseState{}, postgreSQLError(err)
	}
	defer func() { _ = conn.Close(ctx) }() // the result is known
	results, err := conn.Exec(ctx, "SELECT pg_is_in_recovery(), current_setting('transaction_read_only')").ReadAll()
	if err != nil {
		return databaseState{}, postgreSQLError(err)
	}
	if len(results) != 1 || len(results[0].Rows) != 1 || len(results[0].Rows[0]) != 2 {
		return databaseState{}, errors.New("the server did not report its role")
	}
	row := results[0].Rows[0]
	return databaseState{replica: string(row[0]) == "t", readOnly: string(row[1]) == "on"}, nil
}

// postgreSQLError removes the placeholder address that pgconn puts in front of the cause.
func postgreSQLError(err error) error {
	if server, ok := errors.AsType[*pgconn.PgError](err); ok {
		return rejectedError(server.Message)
	}
	if _, cause, found := strings.Cut(err.Error(), "(127.0.0.1): "); found {
		return reworded{cause, err}
	}
	return err
}

// reworded is an error with another text.
type reworded struct {
	text string
	err  error
}

func (e reworded) Error() string { return e.text }

func (e reworded) Unwrap() error { return e.err }
