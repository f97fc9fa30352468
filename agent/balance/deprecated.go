package balance

import (
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// DriftPolicy is the former name of drift.Policy.
//
// Deprecated: Use [drift.Policy].
type DriftPolicy = drift.Policy

// Repair is the former name of drift.Repair.
//
// Deprecated: Use [drift.Repair].
const Repair = drift.Repair

// Report is the former name of drift.Report.
//
// Deprecated: Use [drift.Report].
const Report = drift.Report

// DefaultResyncInterval is the former name of drift.DefaultResyncInterval.
//
// Deprecated: Use [drift.DefaultResyncInterval].
const DefaultResyncInterval = drift.DefaultResyncInterval

// Verdict is the former name of spec.Health.
//
// Deprecated: Use [spec.Health].
type Verdict = spec.Health

// Unknown is the former name of spec.HealthUnknown.
//
// Deprecated: Use [spec.HealthUnknown].
const Unknown = spec.HealthUnknown

// Up is the former name of spec.Healthy.
//
// Deprecated: Use [spec.Healthy].
const Up = spec.Healthy

// Down is the former name of spec.Unhealthy.
//
// Deprecated: Use [spec.Unhealthy].
const Down = spec.Unhealthy

// Suspect is the former name of spec.SuspectedUnhealthy.
//
// Deprecated: Use [spec.SuspectedUnhealthy].
const Suspect = spec.SuspectedUnhealthy

// Assumed is the former name of spec.AssumedHealthy.
//
// Deprecated: Use [spec.AssumedHealthy].
const Assumed = spec.AssumedHealthy

// Health is the former name of Checks.
//
// Deprecated: Use [Checks].
type Health = Checks

// Want is the former name of SetDesired.
//
// Deprecated: Use [Balancer.SetDesired].
func (b *Balancer) Want(d spec.Desired, changed ...string) { b.SetDesired(d, changed...) }

// Seen is the former name of ServiceStatus.
//
// Deprecated: Use [Balancer.ServiceStatus].
func (b *Balancer) Seen(name string) (spec.VirtualServerStatus, bool) { return b.ServiceStatus(name) }

// applyDeprecated fills unset fields from their deprecated counterparts.
func (c *Config) applyDeprecated() {
	if c.Checks == nil {
		c.Checks = c.Health
	}
}
