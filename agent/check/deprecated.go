package check

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Verdict is the former name of spec.Health.
//
// Deprecated: Use [spec.Health].
type Verdict = spec.Health

// Unknown is the former name of spec.HealthUnknown.
//
// Deprecated: Use [spec.HealthUnknown].
const Unknown = spec.HealthUnknown

// Passing is the former name of spec.Healthy.
//
// Deprecated: Use [spec.Healthy].
const Passing = spec.Healthy

// Failing is the former name of spec.Unhealthy.
//
// Deprecated: Use [spec.Unhealthy].
const Failing = spec.Unhealthy

// Suspect is the former name of spec.SuspectedUnhealthy.
//
// Deprecated: Use [spec.SuspectedUnhealthy].
const Suspect = spec.SuspectedUnhealthy

// Assumed is the former name of spec.AssumedHealthy.
//
// Deprecated: Use [spec.AssumedHealthy].
const Assumed = spec.AssumedHealthy

// Assume is the former name of AlwaysHealthy.
//
// Deprecated: Use [AlwaysHealthy].
type Assume = AlwaysHealthy

// Remember is the former name of Snapshot.
//
// Deprecated: Use [Checker.Snapshot].
func (c *Checker) Remember() Handover { return c.Snapshot() }

// ExpectRestart keeps check scripts that pass now from failing before a deadline. Call the result when the hook has ended.
//
// Deprecated: Use BeginRestart.
func (c *Checker) ExpectRestart(scripts []string, deadline time.Time) (hookEnded func()) {
	return c.BeginRestart(Restart{Scripts: scripts, Deadline: deadline})
}
