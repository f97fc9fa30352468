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

// Policy specifies how external changes are handled.
type Policy string

// Repair reverts external changes within one resync interval. Report only reports them.
const (
	Repair Policy = "repair"
	Report Policy = "report"
)

// DefaultResyncInterval is the interval between periodic comparisons with the kernel. It bounds how long drift goes
// undetected.
const DefaultResyncInterval = 30 * time.Second
