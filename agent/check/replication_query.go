package check

import (
	"context"
	"errors"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var errNoReplication = errors.New("the server did not report its replication state")

// reportReplication adds a database's replication state to a round. It calls read only if the round needs
// that state. An error of read does not affect the result of the round.
func reportReplication(ctx context.Context, read func() (spec.Replication, error)) {
	if query := notesOf(ctx).replication; query != nil && !query.skipped {
		query.once.Do(func() { query.state, query.err = read() })
	}
}

// replicationQuery is one round's query of the replication state. Both results stay empty if no probe gets that far.
type replicationQuery struct {
	skipped bool
	once    sync.Once
	state   spec.Replication
	err     error
}

// failure returns the error as one line, without the passwords of the round's probes.
func (q *replicationQuery) failure(of spec.Probes) string {
	return oneLine(checkOfProbes(of).withoutPasswords(q.err).Error())
}
