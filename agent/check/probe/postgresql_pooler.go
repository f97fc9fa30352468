package probe

import (
	"context"
	"errors"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// postgreSQLQueryError explains why the first query after a login has failed.
//
// A pooler completes the login itself, and queues the query while all of its server connections are in use. That counts as
// a full server. It also queues while the database behind it hangs, so only a primary gets the benefit of the doubt: no
// other server can take its clients before a promotion, which ends the kept result.
func postgreSQLQueryError(ctx context.Context, role spec.DatabaseRole, err error) error {
	if role != spec.RolePrimary || !wasQueued(ctx, err) {
		return postgreSQLError(err)
	}
	return rejection{"the login works, but queries wait: a pooler has no free server connection, or the database hangs", queryWaits}
}

// wasQueued reports whether the check or PgBouncer has given up waiting for a query.
func wasQueued(ctx context.Context, err error) bool {
	if server, responded := errors.AsType[*pgconn.PgError](err); responded {
		return server.Message == "query_wait_timeout"
	}

	_, timedOut := errors.AsType[TimeoutError](networkReason(ctx, err))
	return timedOut
}
