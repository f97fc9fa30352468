package spec

import "time"

// VIPDrainPhase is how far a former holder is with the connections from before a move.
type VIPDrainPhase string

// The phases of a VIPDrain. All but the first are final, and stay in the status until the next move.
const (
	// VIPDraining means that the successor passes the packets of the open connections on to this director.
	VIPDraining VIPDrainPhase = "draining"
	// VIPDrained means that no connection had to be reset, except for the successor's own.
	VIPDrained VIPDrainPhase = "drained"
	// VIPDrainTimedOut means that the connections that outlasted the timeout were reset.
	VIPDrainTimedOut VIPDrainPhase = "timed_out"
	// VIPDrainAborted means that the drain could not begin or continue, so the connections were reset.
	VIPDrainAborted VIPDrainPhase = "aborted"
)

// VIPDrain describes the TCP connections that programs of a director had on the VIPs when those last moved away.
type VIPDrain struct {
	Phase       VIPDrainPhase `json:"phase" enum:"draining,drained,timed_out,aborted"`
	Successor   string        `json:"successor,omitempty" doc:"the director that took the VIPs"`
	Since       time.Time     `json:"since" doc:"when the phase began"`
	Deadline    time.Time     `json:"deadline,omitzero" doc:"while draining: when the remaining connections are reset"`
	Connections int           `json:"connections" doc:"connections from before the move that are still open"`
	Reset       int           `json:"reset,omitzero" doc:"connections that were reset"`
	Reason      string        `json:"reason,omitempty" doc:"why the drain was aborted"`
}

// Drains reports whether a voluntary move lets the open connections finish on the former holder.
func (v *VRRPInstance) Drains() bool { return v.DrainTimeout != nil && *v.DrainTimeout > 0 }

func (v *VRRPInstance) validateDrainTimeout(errs *FieldErrors) {
	if v.DrainTimeout == nil {
		return
	}
	if timeout := *v.DrainTimeout; timeout < 0 || timeout > maxDrainTimeout {
		errs.add("/drain_timeout", "%s is out of range: use 0s (an immediate reset) to %s", timeout, maxDrainTimeout)
	}
}
