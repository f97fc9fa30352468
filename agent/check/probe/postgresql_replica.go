package probe

import (
	"context"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// postgreSQLLinkQuery needs PostgreSQL 10, and no privileges. Those hide primary_conninfo, but a server has a receive position
// once it has tried to stream. restore_command is a setting only since PostgreSQL 12.
const postgreSQLLinkQuery = "SELECT CASE WHEN NOT pg_is_in_recovery() THEN 'promoted'" +
	" WHEN pg_is_wal_replay_paused() THEN 'paused'" +
	" WHEN (pg_stat_get_wal_receiver()).pid IS NOT NULL THEN 'streaming'" +
	" WHEN pg_last_wal_receive_lsn() IS NOT NULL THEN 'disconnected'" +
	" WHEN current_setting('restore_command', true) = '' THEN 'unconfigured'" +
	" ELSE 'archive' END, pg_last_wal_replay_lsn()"

func postgreSQLLinkReader(conn *pgconn.PgConn) replicaQuery {
	return func(ctx context.Context) (ReplicaFacts, error) {
		state, replayed, err := queryTwoValues(ctx, conn, postgreSQLLinkQuery)
		return postgreSQLLink(state, replayed), err
	}
}

func postgreSQLLink(state, replayed string) ReplicaFacts {
	facts := ReplicaFacts{replayed: replayed}

	switch state {
	case "streaming":
		facts.Link = spec.ReplicaLink{State: spec.ReplicaRunning}
	case "paused":
		facts.Link = spec.ReplicaLink{
			State: spec.ReplicaStopped, Detail: "its WAL replay is paused",
			Fix: spec.FixByRunning("unless it has reached a recovery target, run there", "SELECT pg_wal_replay_resume()"),
		}
	case "disconnected":
		facts.mayBeBrief = true
		facts.Link = spec.ReplicaLink{
			State: spec.ReplicaDisconnected, Detail: "it does not stream from a primary",
			Fix: "check its primary_conninfo, and correct any error in its log",
		}
	case "unconfigured":
		facts.mayBeBrief = true
		facts.Link = spec.ReplicaLink{State: spec.ReplicaUnconfigured, Detail: "it has no source", Fix: fixNoSource}
	case "archive":
		facts.Link = spec.ReplicaLink{State: spec.ReplicaUnknown, Detail: "it does not stream, and may be restoring WAL from an archive"}
	}
	return facts
}
