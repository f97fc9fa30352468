package mariadb

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const replicationConfig = `server_id = %d
gtid_domain_id = %[1]d
log_bin = binlog
log_slave_updates
sync_binlog = 1
slave_net_timeout = 5
`

// Each server runs this itself, so it stays out of the binary log.
const replicationSetup = "SET sql_log_bin = 0;\n" + schema + `GRANT SLAVE MONITOR ON *.* TO 'lvs'@'127.0.0.1';
CREATE USER replica;
GRANT REPLICATION SLAVE ON *.* TO replica;
CHANGE MASTER TO master_host = '%s', master_user = 'replica', master_use_gtid = slave_pos, master_connect_retry = 1;`

// MasterMaster returns two servers that replicate each other asynchronously.
func MasterMaster() stacks.Stack {
	return stacks.Stack{
		Name:          "mariadb",
		Directors:     2,
		Start:         startPair,
		Configuration: fmt.Sprintf(module, "d1 = 150, d2 = 100"),
		Peer:          keepalived("SELECT NOT @@read_only"),
		NewSession:    newSession,
		Stored:        stored,
		Faults:        append(commonFaults(), stoppedReplication(), conflict(), lockedBackup(), brieflyLockedBackup()),
	}
}

func startPair(ctx context.Context, s *stacks.Site) error {
	err := s.OnDirectors(func(n *stacks.Node) error {
		i := slices.Index(s.Directors, n)
		return errors.Join(
			configure(ctx, n, fmt.Sprintf(replicationConfig, i+1)),
			n.Run(ctx, "systemctl start "+unit),
			execute(ctx, n, fmt.Sprintf(replicationSetup, s.Directors[1-i].Address)))
	})
	if err != nil {
		return err
	}

	// A replica that started sooner could log in before its user has the privilege.
	return s.OnDirectors(func(n *stacks.Node) error {
		return errors.Join(execute(ctx, n, "START SLAVE"), awaitStatus(ctx, n, "Slave_running", "ON"))
	})
}

func stoppedReplication() stacks.Fault {
	return stacks.StoppedReplication(stacks.On("d2", script("STOP SLAVE")))
}

// conflict writes a row that d2 already has.
func conflict() stacks.Fault {
	const insert = "INSERT INTO shop.writes VALUES (0)"
	inject := func(ctx context.Context, s *stacks.Site) error {
		return errors.Join(execute(ctx, s.Directors[1], "SET sql_log_bin = 0; "+insert), execute(ctx, s.Directors[0], insert))
	}
	return stacks.Fault{Name: "conflict", Inject: inject, Server: stacks.Stays, Mentions: `error\s+1062`}
}
