package probe

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"

	"github.com/go-sql-driver/mysql"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// queryMySQL completes the handshake and quits properly, because the server blocks a host that aborts too many.
func queryMySQL(ctx context.Context, s databaseSession) (databaseState, error) {
	notes := notesOf(ctx)
	if s.tls != nil && notes.distrusted.Load() {
		if err := inspectMySQLTLS(ctx, s); err != nil {
			return databaseState{}, mySQLError(err)
		}
		notes.distrusted.Store(false)
		return databaseState{}, errReconnect
	}

	config := mysql.NewConfig()
	config.User = s.User
	config.Passwd = string(s.Password)
	config.DBName = s.Database
	config.TLS = s.tls

	conn, err := connectMySQL(ctx, s.conn, config)
	if err != nil {
		notes.distrusted.Store(s.tls != nil && abortedForTLS(err))
		return databaseState{}, advised{mySQLError(err), s.mySQLAdvice(err)}
	}
	defer func() { _ = conn.Close() }() // the result is known

	query := func(ctx context.Context, text string) (mySQLTable, error) { return queryTable(ctx, conn, text) }
	state, err := readMySQLState(s.DatabaseCheck, notes, func(text string) ([][]string, error) {
		result, err := query(ctx, text)
		return result.rows, err
	})
	if err != nil {
		return databaseState{}, mySQLError(err)
	}

	ReportReplication(ctx, func() (spec.Replication, error) { return mySQLTableQuery(query).process(ctx, state.replica), nil })
	reportReplicaLink(ctx, state.reader(s.Role, query))
	return state.databaseState, nil
}

func connectMySQL(ctx context.Context, conn net.Conn, config *mysql.Config) (driver.Conn, error) {
	config.Logger = &mysql.NopLogger{}
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) { return conn, nil }
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return nil, err
	}
	return connector.Connect(ctx)
}

// mySQLTable is the result of a query as text. Each row has a value for each column.
type mySQLTable struct {
	columns []string
	rows    [][]string
}

// value returns "" if there is no such column.
func (t mySQLTable) value(row []string, column string) string {
	if i := slices.Index(t.columns, column); i >= 0 {
		return row[i]
	}
	return ""
}

func queryTable(ctx context.Context, conn driver.Conn, query string) (mySQLTable, error) {
	queryer, ok := conn.(driver.QueryerContext)
	if !ok {
		return mySQLTable{}, errors.ErrUnsupported
	}
	rows, err := queryer.QueryContext(ctx, query, nil)
	if err != nil {
		return mySQLTable{}, err
	}
	defer func() { _ = rows.Close() }()

	table := mySQLTable{columns: rows.Columns()}
	for {
		values := make([]driver.Value, len(table.columns))
		err := rows.Next(values)
		if errors.Is(err, io.EOF) {
			return table, nil
		}
		if err != nil {
			return mySQLTable{}, err
		}

		row := make([]string, len(values))
		for i, value := range values {
			row[i] = fmt.Sprint(value)
			if text, isText := value.([]byte); isText {
				row[i] = string(text)
			}
		}
		table.rows = append(table.rows, row)
	}
}

// mySQLHostBlocked is ER_HOST_IS_BLOCKED.
const mySQLHostBlocked = 1129

func mySQLError(err error) error {
	server, responded := errors.AsType[*mysql.MySQLError](err)
	switch {
	case responded && server.Number == mySQLHostBlocked:
		return rejection{"the server blocks this director after too many aborted handshakes: correct the check's tls, remove any " +
			"tcp check of this port, and run mysqladmin flush-hosts on the server", loginRejected}
	case responded:
		return rejection{server.Message, mySQLCause(server.Number)}
	case errors.Is(err, mysql.ErrInvalidConn), errors.Is(err, driver.ErrBadConn):
		return errors.New("the connection was closed, or the server does not speak the MySQL protocol")
	}
	return err
}

// mySQLCause classifies an error by its number in the references of MySQL and MariaDB.
func mySQLCause(number uint16) rejectionCause {
	switch number {
	case 1040, 1135: // too many connections, no free thread
		return serverFull

	case 1044, 1045, 1130, 1698, // access denied to the database, the user or the host
		1203, 1226, // the limits of the check's user
		1820, 1862, // its password has expired
		3118, 3955, 4150, 4151, // its account is locked
		3159: // the server requires TLS
		return loginRejected

	case 1047, 1053, 3032: // a Galera node that is not ready, shutdown, offline_mode
		return serverStopped
	}
	return serverFails
}
