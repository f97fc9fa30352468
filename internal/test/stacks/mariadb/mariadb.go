// Package mariadb has the stacks of the module database-primary with MariaDB or MySQL.
package mariadb

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const unit = "mariadb.service"

const module = `module "database" {
  source = "../modules/database-primary"

  virtual_router_id = 51
  virtual_address   = "192.0.2.100/24"
  priorities        = { %s }
  engine            = "mysql"
  role              = "writable"
  user              = "lvs"
  password          = "secret"
  password_version  = 1
  recommended       = true
}
`

const serverConfig = `[mariadbd]
bind_address = 0.0.0.0
skip_name_resolve
report_host = %s
binlog_format = ROW
innodb_buffer_pool_size = 32M
innodb_log_file_size = 8M
`

const schema = `CREATE DATABASE shop;
CREATE TABLE shop.writes (id INT PRIMARY KEY);
CREATE USER shop;
GRANT SELECT, INSERT ON shop.* TO shop;
CREATE USER 'lvs'@'127.0.0.1' IDENTIFIED BY 'secret';
`

func configure(ctx context.Context, n *stacks.Node, options string) error {
	return errors.Join(
		n.WriteFile(ctx, "/etc/mysql/mariadb.conf.d/90-stack.cnf", fmt.Sprintf(serverConfig, n.Name)+options),
		n.Run(ctx, "systemctl enable "+unit))
}

// execute runs SQL as the administrator.
func execute(ctx context.Context, n *stacks.Node, statements string) error {
	return n.Run(ctx, script(statements))
}

func script(statements string) string { return "mariadb <<'SQL'\n" + statements + "\nSQL" }

// awaitStatus waits until a status variable of a server has a value.
func awaitStatus(ctx context.Context, n *stacks.Node, variable, value string) error {
	return lab.Await(ctx, func() error {
		return n.Run(ctx, fmt.Sprintf(`sleep 0.3; mariadb -Ne "SHOW STATUS LIKE '%s'" | grep -w %s`, variable, value))
	})
}

// keepalived keeps the VIP on a server while a query returns 1 there.
func keepalived(query string) stacks.Peer {
	check := fmt.Sprintf(`[ "$(mariadb -h 127.0.0.1 -u lvs -psecret -Ne %q)" = 1 ]`, query)
	return stacks.Keepalived{Check: check, Fall: 3, Options: "nopreempt"}.Peer()
}

func commonFaults() []stacks.Fault {
	// Writes would count as lost while replication is still reconnecting.
	partition := stacks.Partition(15 * time.Second)
	partition.Watch = 12 * time.Second

	return []stacks.Fault{
		stacks.PlannedMove("database"), stacks.Crash(unit), stacks.Freeze(unit), stacks.Overload(unit), stacks.PowerLoss(),
		partition, crashAndReturn(), andReturn(stacks.PowerLoss(), powerOn),
	}
}

func crashAndReturn() stacks.Fault { return andReturn(stacks.Crash(unit), startFirst) }

// andReturn repairs d1 after the takeover. The VIP must not return to it, although it has the highest priority.
func andReturn(f stacks.Fault, repair stacks.Step) stacks.Fault {
	inject := func(ctx context.Context, s *stacks.Site) error {
		return errors.Join(f.Inject(ctx, s), awaitTakeover(ctx, s), repair(ctx, s))
	}
	return stacks.Fault{Name: f.Name + " and return", Inject: inject, Watch: 8 * time.Second, Recovers: true}
}

// awaitTakeover waits for a commit, because Galera accepts logins while it still waits for the failed node.
func awaitTakeover(ctx context.Context, s *stacks.Site) error {
	return lab.Await(ctx, func() error {
		ctx, cancel := context.WithTimeout(ctx, time.Second)
		defer cancel()
		client := connect(s, stacks.VIP)
		defer client.Close()

		_, err := client.db.ExecContext(ctx, "INSERT IGNORE INTO shop.writes VALUES (-1)")
		return err
	})
}

func startFirst(ctx context.Context, s *stacks.Site) error {
	return s.Directors[0].Run(ctx, "systemctl start "+unit)
}

func powerOn(ctx context.Context, s *stacks.Site) error {
	return errors.Join(s.Directors[0].PowerOn(ctx), startFirst(ctx, s))
}
