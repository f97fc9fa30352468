package backend

import (
	"crypto/tls"
	"net"
)

// Database is a server that speaks as much of the PostgreSQL, MySQL and Redis protocols as a health check uses. It knows
// the user "monitor" with the password "secret", and the database "shop".
type Database struct {
	Replica bool
	// Replication is what Redis reports in INFO.
	Replication Replication
	// MySQLTables has the results of MySQL queries, by how a query begins. The first row of each names the columns.
	MySQLTables map[string][][]string
	// TLS is offered to PostgreSQL and MySQL clients. It may be nil.
	TLS *tls.Config
	// OnMySQLLogin is called when a MySQL client has completed the handshake, before the login is judged. It may be nil.
	OnMySQLLogin func()
}

// Replication is a server's place in a replication stream.
type Replication struct {
	// Process changes with each restart.
	Process string
	// Stream continues Parent from the position Fork.
	Stream, Parent string
	Position, Fork int
	// Connected means that a replica has a primary, or that a primary has a replica.
	Connected bool
}

const databaseUser, databasePassword, databaseName = "monitor", "secret", "shop"

// serveEach handles the connections of a listener until it is closed.
func serveEach(handle func(net.Conn) error) func(net.Listener) error {
	return func(l net.Listener) error {
		for {
			conn, err := l.Accept()
			if err != nil {
				return err
			}
			go func() {
				_ = handle(conn) // the client has given up
				_ = conn.Close()
			}()
		}
	}
}
