package postgres

import (
	"context"
	"errors"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const (
	// Unit is Debian's default cluster.
	Unit = "postgresql@15-main.service"
	// DataDir belongs to Unit.
	DataDir = "/var/lib/postgresql/15/main"
	// PSQL bypasses Debian's wrapper, which starts Perl.
	PSQL = "/usr/lib/postgresql/15/bin/psql -At -U postgres "

	configDir = "/etc/postgresql/15/main"
)

const module = `module "database" {
  source = "../modules/database-primary"

  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { d1 = 150, d2 = 100 }
  engine            = "postgresql"
  user              = "lvs"
  password          = "lab-only"
  password_version  = 1
  recommended       = true
}
`

const serverConfig = `listen_addresses = '*'
shared_buffers = 16MB
wal_keep_size = 64MB
fsync = off
lab.director = '%s'
primary_conninfo = 'host=%s user=postgres'
`

const commonAccess = `local all all trust
host all all 127.0.0.1/32 trust
host replication postgres 192.0.2.0/24 trust
`

const directAccess = `host all lvs 127.0.0.1/32 scram-sha-256
host all postgres ` + stacks.ClientAddress + `/32 trust
`

// Pair returns a primary and a streaming replica, which an operator promotes.
func Pair() stacks.Stack {
	const client = Client("port=5432 sslmode=disable")
	const check = PSQL + "'host=127.0.0.1 user=lvs password=lab-only dbname=postgres' -c 'SELECT pg_is_in_recovery()' | grep -qx f"

	return stacks.Stack{
		Name:          "postgresql",
		Directors:     2,
		Start:         StartPair(directAccess, "CREATE USER lvs PASSWORD 'lab-only'"),
		Configuration: module,
		Peer:          stacks.Keepalived{Check: check, Fall: 3, Options: "nopreempt"}.Peer(),
		NewSession:    client.NewSession,
		Stored:        client.Stored,
		Faults:        faults(),
	}
}

// StartPair starts a primary on d1 and its replica on d2. access is the beginning of pg_hba.conf, and users is SQL.
func StartPair(access, users string) stacks.Step {
	configure := func(ctx context.Context, s *stacks.Site) (err error) {
		for i, n := range s.Directors {
			err = errors.Join(err,
				n.WriteFile(ctx, configDir+"/conf.d/lab.conf", fmt.Sprintf(serverConfig, n.Name, s.Directors[1-i].Address)),
				n.WriteFile(ctx, configDir+"/pg_hba.conf", access+commonAccess))
		}
		return err
	}

	return stacks.Steps(
		configure,
		stacks.On("d1", "systemctl start "+Unit),
		execute("d1", Schema+"; "+users),
		stacks.On("d2", "rm -r "+DataDir+"; "+backUpTo(DataDir)+" -R; systemctl start "+Unit))
}

func backUpTo(dir string) string {
	return "runuser -u postgres -- pg_basebackup -h 192.0.2.11 -c fast --no-sync -D " + dir
}

// execute runs each statement in a transaction of its own.
func execute(host string, statements ...string) stacks.Step {
	command := PSQL + "-h 127.0.0.1 -v ON_ERROR_STOP=1"
	for _, statement := range statements {
		command += fmt.Sprintf(" -c %q", statement)
	}
	return stacks.On(host, command)
}

func set(host, setting string) stacks.Step {
	return execute(host, "ALTER SYSTEM SET "+setting, "SELECT pg_reload_conf()")
}
