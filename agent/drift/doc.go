// Package drift holds the reconciliation logic that balance and ipvssettings share:
//
//   - Loop schedules comparisons.
//   - Watch logs, counts and publishes external changes.
//   - Failure logs an error once, and logs the recovery.
//   - Counters count writes, drift and failures.
//
// The package does not know which kernel state is reconciled, or how it is read and written.
//
// Drift is detected by comparing three states: the last applied state, the kernel's state and the desired state. If the
// kernel differs from both of the others, another process has changed it.
package drift

import "time"

// Policy says what is done about changes that somebody else made.
type Policy string

// The policies: undo them within a resync, or leave them and say so.
const (
	Repair Policy = "repair"
	Report Policy = "report"
)

// DefaultResyncInterval is how often the kernel is compared with nobody asking, and so how long drift lasts.
const DefaultResyncInterval = 30 * time.Second
