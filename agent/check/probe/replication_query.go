package probe

import (
	"context"
	"errors"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var errNoReplication = errors.New("the server did not report its replication state")

// ReportReplication adds a database's replication state to a round. It calls read only if the round needs
// that state. An error of read does not affect the result of the round.
func ReportReplication(ctx context.Context, read func() (spec.Replication, error)) {
	if query := notesOf(ctx).Replication; query != nil && !query.Skipped {
		query.once.Do(func() { query.State, query.Err = read() })
	}
}

// ReplicationQuery is one round's query of the replication state. Both results stay empty if no probe gets that far.
type ReplicationQuery struct {
	Skipped bool
	once    sync.Once
	State   spec.Replication
	Err     error
}

// Failure returns the error as one line, without the passwords of the round's probes.
func (q *ReplicationQuery) Failure(of spec.Probes) string {
	return oneLine(checkOfProbes(of).withoutPasswords(q.Err).Error())
}
