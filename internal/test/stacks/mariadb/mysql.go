package mariadb

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const mySQLUnit = "mysql-server.service"

const mySQLService = `[Service]
User=mysql
RuntimeDirectory=mysqld
StateDirectory=mysql-server
ExecStartPre=sh -c 'test -d /var/lib/mysql-server/mysql || /opt/bin/mysqld --defaults-file=/etc/mysql-server.cnf --initialize-insecure'
ExecStart=/opt/bin/mysqld --defaults-file=/etc/mysql-server.cnf
ExecStartPost=sh -c 'until test -S /run/mysqld/mysqld.sock && mariadb -u root -e "DO 1"; do sleep 0.2; done'
TimeoutStartSec=300
`

const mySQLConfig = `[mysqld]
basedir = /opt
datadir = /var/lib/mysql-server
socket = /run/mysqld/mysqld.sock
loose_mysqlx = OFF
skip_name_resolve
report_host = %s
server_id = %d
gtid_mode = ON
enforce_gtid_consistency = ON
innodb_buffer_pool_size = 32M
innodb_redo_log_capacity = 8M
innodb_use_native_aio = OFF
`

const mySQLUsers = "SET sql_log_bin = 0;\n" + schema + `GRANT REPLICATION CLIENT ON *.* TO 'lvs'@'127.0.0.1';
CREATE USER replica;
GRANT REPLICATION SLAVE ON *.* TO replica;`

// MySQL returns a primary and a replica, whose read_only is not in its configuration.
func MySQL() stacks.Stack {
	restartReplica := stacks.On("d2", "systemctl restart "+mySQLUnit)
	restartPrimary := stacks.Steps(
		stacks.On("d1", "systemctl stop "+mySQLUnit), stacks.Wait(stacks.BeyondFall), stacks.On("d1", "systemctl start "+mySQLUnit))

	stack := MasterMaster()
	stack.Name = "mysql"
	stack.Configuration = strings.Replace(stack.Configuration, `"writable"`, `"primary"`, 1)
	stack.Start = stacks.Steps(startMySQL, replicate("d2", "192.0.2.11"), stacks.On("d2", script("SET GLOBAL read_only = ON")))
	stack.Faults = []stacks.Fault{
		stacks.WritableReplica(restartReplica, restartPrimary),
		stacks.PromotionByRestart(mySQLUnit, stacks.Steps(stacks.On("d2", script("STOP REPLICA; RESET REPLICA ALL")), restartReplica)),
	}
	return stack
}

// MySQLMasterMaster is MasterMaster with MySQL, which reports its positions differently.
func MySQLMasterMaster() stacks.Stack {
	stack := MasterMaster()
	stack.Name = "mysql-master-master"
	stack.Start = stacks.Steps(startMySQL, replicate("d2", "192.0.2.11"), replicate("d1", "192.0.2.12"))
	stack.Faults = []stacks.Fault{lockedBackup(), brieflyLockedBackup()}
	return stack
}

func replicate(host, source string) stacks.Step {
	return stacks.On(host, script("CHANGE REPLICATION SOURCE TO source_host = '"+source+"', source_user = 'replica', "+
		"source_auto_position = 1, source_connect_retry = 1, source_retry_count = 1000; START REPLICA"))
}

// startMySQL copies the server into the containers, because Debian has no package of it.
func startMySQL(ctx context.Context, s *stacks.Site) error {
	prefix, archive := filepath.Join(s.Programs.Repository, "bin", "tools", "mysql"), filepath.Join(s.Dir, "mysql.tar")
	output, err := exec.CommandContext(ctx, "tar", "-cf", archive, "-C", prefix, "bin/mysqld", "lib", "share/mysql").CombinedOutput()
	if err != nil {
		return fmt.Errorf("MySQL is missing; install micromamba and run make stacks: %w: %s", err, output)
	}

	return s.OnDirectors(func(n *stacks.Node) error {
		return errors.Join(
			n.CopyFile(ctx, archive, "/opt/mysql.tar"),
			n.WriteFile(ctx, "/etc/mysql-server.cnf", fmt.Sprintf(mySQLConfig, n.Name, slices.Index(s.Directors, n)+1)),
			n.WriteFile(ctx, "/etc/systemd/system/"+mySQLUnit, mySQLService),
			n.Run(ctx, "cd /opt; tar -xf mysql.tar; rm mysql.tar; chmod -R a+rX .; systemctl start "+mySQLUnit),
			execute(ctx, n, mySQLUsers))
	})
}
