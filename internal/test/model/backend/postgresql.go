package backend

import (
	"crypto/tls"
	"net"
	"strings"

	"github.com/jackc/pgx/v5/pgproto3"
)

// ServePostgreSQL handles one connection.
func (d Database) ServePostgreSQL(conn net.Conn) error {
	server := pgproto3.NewBackend(conn, conn)
	message, err := server.ReceiveStartupMessage()
	if err != nil {
		return err
	}
	startup, isStartup := message.(*pgproto3.StartupMessage)
	switch {
	case !isStartup && d.TLS == nil:
		_, err := conn.Write([]byte("N"))
		return err
	case !isStartup:
		if _, err := conn.Write([]byte("S")); err != nil {
			return err
		}
		return d.ServePostgreSQL(tls.Server(conn, d.TLS))
	}
	exchange := func(messages ...pgproto3.BackendMessage) (pgproto3.FrontendMessage, error) {
		for _, m := range messages {
			server.Send(m)
		}
		if err := server.Flush(); err != nil {
			return nil, err
		}
		return server.Receive()
	}
	if message, err = exchange(&pgproto3.AuthenticationCleartextPassword{}); err != nil {
		return err
	}
	login, _ := message.(*pgproto3.PasswordMessage)
	if login == nil || login.Password != databasePassword || startup.Parameters["user"] != databaseUser {
		_, err = exchange(&pgproto3.ErrorResponse{Severity: "FATAL", Code: "28P01", Message: "password authentication failed"})
		return err
	}
	if name := startup.Parameters["database"]; name != databaseName && name != "postgres" {
		_, err = exchange(&pgproto3.ErrorResponse{Severity: "FATAL", Code: "3D000", Message: "the database does not exist"})
		return err
	}
	ready, row := &pgproto3.ReadyForQuery{TxStatus: 'I'}, [][]byte{[]byte("f"), []byte("off")}
	if _, err := exchange(&pgproto3.AuthenticationOk{}, ready); err != nil {
		return err
	}
	if d.Replica {
		row = [][]byte{[]byte("t"), []byte("on")}
	}
	respond := func(values ...[]byte) (pgproto3.FrontendMessage, error) {
		return exchange(&pgproto3.RowDescription{Fields: make([]pgproto3.FieldDescription, len(values))}, &pgproto3.DataRow{Values: values},
			&pgproto3.CommandComplete{CommandTag: []byte("SELECT 1")}, ready)
	}

	message, err = respond(row...)
	for err == nil {
		switch query, isQuery := message.(*pgproto3.Query); {
		case !isQuery:
			return nil
		case strings.Contains(query.String, "pg_is_wal_replay_paused"):
			message, err = respond([]byte("streaming"), []byte("0/0"))
		default:
			message, err = exchange(&pgproto3.ErrorResponse{Severity: "ERROR", Code: "42883", Message: "the function does not exist"}, ready)
		}
	}
	return err
}
