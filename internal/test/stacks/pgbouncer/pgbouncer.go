// Package pgbouncer has the stack of the module database-primary with PgBouncer in front of PostgreSQL.
package pgbouncer

import (
	"context"
	"errors"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/postgres"
)

const (
	poolerUnit = "pgbouncer.service"
	// login reaches the database through the pooler.
	login = "port=6432 dbname=app password=lab-only sslmode=require"
)

const (
	databaseInput = `database = "app"`
	tlsInput      = `tls = { ca_cert_pem = file("../../database.pem"), server_name = "db.example.com" }`
)

const module = `module "database" {
  source = "../modules/database-primary"

  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
  engine            = "postgresql"
  port              = 6432
  user              = "lvs"
  password          = "lab-only"
  password_version  = 1
  recommended       = true

  ` + databaseInput + `
  ` + tlsInput + `
}
`

// poolerConfig puts all users in one pool, so that the check competes with the clients.
const poolerConfig = `[databases]
app = host=127.0.0.1 dbname=postgres user=app pool_size=2

[pgbouncer]
listen_addr = *
pool_mode = transaction
auth_type = scram-sha-256
auth_file = /etc/pgbouncer/userlist.txt
client_tls_sslmode = require
client_tls_ca_file = /etc/database.pem
client_tls_cert_file = /etc/database.pem
client_tls_key_file = /etc/database.key
log_connections = 0
log_disconnections = 0
`

const poolerUsers = `"postgres" "lab-only"
"lvs" "lab-only"
`

// Pair returns a primary and a streaming replica, each behind its own PgBouncer, which pools transactions and requires TLS.
func Pair() stacks.Stack {
	const client = postgres.Client(login)
	const check = postgres.PSQL + "'host=127.0.0.1 " + login + "' -c 'SELECT pg_is_in_recovery()' | grep -qx f"

	return stacks.Stack{
		Name:          "pgbouncer",
		Directors:     2,
		Start:         start,
		Configuration: module,
		Peer:          stacks.Keepalived{Check: check, Fall: 3, Options: "nopreempt"}.Peer(),
		NewSession:    client.NewSession,
		Stored:        client.Stored,
		Faults:        faults(),
	}
}

func start(ctx context.Context, s *stacks.Site) error {
	startDatabases := postgres.StartPair("", "CREATE USER app; GRANT ALL ON writes TO app")
	if err := errors.Join(s.InstallDatabaseCertificate(ctx), startDatabases(ctx, s)); err != nil {
		return err
	}

	return s.OnDirectors(func(n *stacks.Node) error {
		return errors.Join(
			n.WriteFile(ctx, "/etc/pgbouncer/pgbouncer.ini", poolerConfig),
			n.WriteFile(ctx, "/etc/pgbouncer/userlist.txt", poolerUsers),
			n.Run(ctx, "systemctl start "+poolerUnit))
	})
}
