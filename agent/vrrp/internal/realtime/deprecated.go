package realtime

import (
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Jitter is the former name of Worst.
//
// Deprecated: Use [WakeupLatency.Worst].
func (p *WakeupLatency) Jitter() time.Duration { return p.Worst() }

// Doubts is the former name of Warnings.
//
// Deprecated: Use [WakeupLatency.IntervalWarnings].
func (p *WakeupLatency) Doubts(v spec.VRRPInstance) spec.FieldErrors { return p.Warnings(v) }

// Warnings is IntervalWarnings without codes.
//
// Deprecated: Use IntervalWarnings.
func (p *WakeupLatency) Warnings(v spec.VRRPInstance) spec.FieldErrors {
	return p.IntervalWarnings(v).FieldErrors()
}
