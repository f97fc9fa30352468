package event

import "github.com/lvs-director/terraform-provider-lvs/internal/spec"

// Kept is the former name of Snapshot.
//
// Deprecated: Use [Log.Snapshot].
func (l *Log) Kept() (events []spec.Event, revision uint64) { return l.Snapshot() }

// Succeed is the former name of Restore.
//
// Deprecated: Use [Log.Restore].
func (l *Log) Succeed(earlier []spec.Event, revision uint64) { l.Restore(earlier, revision) }
