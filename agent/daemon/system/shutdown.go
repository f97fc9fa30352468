package system

import (
	"sync/atomic"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Shutdown is the progress of the host's shutdown. The zero value is a host that keeps running, and Begun is never cleared.
type Shutdown struct {
	Begun atomic.Bool
	// Reboots means that the host will return, and Waits that its services keep running for now.
	Reboots, Waits atomic.Bool
	// Serving counts the sync groups and other instances that wait for a successor.
	Serving atomic.Int32
}

// RebootPhase returns what the partners are told.
func (s *Shutdown) RebootPhase() spec.RebootPhase {
	switch {
	case !s.Reboots.Load():
		return ""
	case !s.Waits.Load():
		return spec.RebootStopping
	case s.Serving.Load() > 0:
		return spec.RebootServing
	}
	return spec.RebootDraining
}
