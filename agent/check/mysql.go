package check

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"net"

	"github.com/go-sql-driver/mysql"
)

// queryMySQL completes the handshake and quits properly, because the server blocks a host that aborts too many.
func queryMySQL(ctx context.Context, s databaseSession) (databaseState, error) {
	config := mysql.NewConfig()
	config.User, config.Passwd, config.DBName = s.User, string(s.Password), s.Database
	config.TLS, config.Logger = s.tls, &mysql.NopLogger{}
	config.DialFunc = func(context.Context, string, string) (net.Conn, error) { return s.conn, nil }
	connector, err := mysql.NewConnector(config)
	if err != nil {
		return databaseState{}, err
	}
	conn, err := connector.Connect(ctx)
	if err != nil {
		return databaseState{}, mySQLError(err)
	}
	defer func() { _ = conn.Close() }() // the result is known
	readOnly, err := queryReadOnly(ctx, conn)
	return databaseState{replica: readOnly, readOnly: readOnly}, mySQLError(err)
}

func queryReadOnly(ctx context.Context, conn driver.Conn) (bool, error) {
	queryer, ok := conn.(driver.QueryerContext)
	if !ok {
		return false, errors.ErrUnsupported
	}
	rows, err := queryer.QueryContext(ctx, "SELECT @@global.read_only", nil)
	if err != nil {
		return false, err
	}
	defer func() { _ = rows.Close() }()
	row := make([]driver.Value, 1)
	if len(rows.Columns()) != len(row) {
		return false, errors.New("the server did not report its role")
	}
	if err := rows.Next(row); err != nil {
		return false, err
	}
	value := fmt.Sprint(row[0])
	if text, isText := row[0].([]byte); isText { // MariaDB 12 has an enumeration
		value = string(text)
	}
	return value != "0" && value != "OFF", nil
}

func mySQLError(err error) error {
	if server, ok := errors.AsType[*mysql.MySQLError](err); ok {
		return rejectedError(server.Message)
	}
	if errors.Is(err, mysql.ErrInvalidConn) || errors.Is(err, driver.ErrBadConn) {
		return errors.New("the connection was closed, or the server does not speak the MySQL protocol")
	}
	return err
}
