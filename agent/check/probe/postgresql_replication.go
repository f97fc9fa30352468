package probe

import (
	"context"
	"fmt"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// postgreSQLReplicationQuery needs PostgreSQL 10, and no privileges. The timeline is taken from the name of the WAL file,
// because the control file shows it only after a checkpoint. A promoted server reports where its replay ended until it restarts.
const postgreSQLReplicationQuery = "SELECT concat_ws(' ', system_identifier, extract(epoch FROM pg_postmaster_start_time()))," +
	" CASE WHEN pg_is_in_recovery() THEN concat_ws(' ', true, (pg_stat_get_wal_receiver()).pid IS NOT NULL, 0, 0, 0)" +
	" ELSE concat_ws(' ', false, EXISTS (SELECT 1 FROM pg_stat_get_wal_senders()), left(pg_walfile_name(pg_current_wal_lsn()), 8)," +
	" pg_wal_lsn_diff(pg_current_wal_lsn(), '0/0'), coalesce(pg_wal_lsn_diff(pg_last_wal_replay_lsn(), '0/0'), 0))" +
	" END FROM pg_control_system()"

func readPostgreSQLReplication(ctx context.Context, conn *pgconn.PgConn) (spec.Replication, error) {
	identity, progress, err := queryTwoValues(ctx, conn, postgreSQLReplicationQuery)
	if err != nil {
		return spec.Replication{}, postgreSQLError(err)
	}
	return parsePostgreSQLReplication(identity + " " + progress)
}

func parsePostgreSQLReplication(row string) (r spec.Replication, _ error) {
	_, err := fmt.Sscanf(row, "%64s %64s %t %t %x %d %d", &r.Stream, &r.Process, &r.Replica, &r.Connected, &r.Timeline, &r.Position, &r.Fork)
	if err != nil {
		return spec.Replication{}, errNoReplication
	}

	if !r.Replica {
		r.Parent = r.Stream
	}
	return r, nil
}
