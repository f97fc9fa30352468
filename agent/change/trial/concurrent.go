package trial

import (
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Deletes, drains and unverified writes do not wait for a trial, so its result is checked again when it is stored.

// sameForm reports whether a virtual server has the same spec and the same stage in two states.
func sameForm(a, b spec.Desired, name string) bool {
	_, inA := a.VirtualServers[name]
	_, inB := b.VirtualServers[name]
	if inA != inB || !a.Stages[name].Since.Equal(b.Stages[name].Since) {
		return false
	}

	return !inA || spec.Equal(a.VirtualServers[name], b.VirtualServers[name])
}

// invalidatesTrial reports whether the change removes anything that a trial may have relied on. Added servers do not
// count, so that an autoscaler cannot starve a trial.
func (c change) invalidatesTrial() bool {
	for address := range c.from.RealServers[c.name] {
		_, stays := c.to.RealServers[c.name][address]
		_, wasDrained := c.from.Drains[c.name][address]
		_, isDrained := c.to.Drains[c.name][address]
		newlyDrained := isDrained && !wasDrained
		if !stays || newlyDrained {
			return true
		}
	}

	return !sameForm(c.from, c.to, c.name) || c.mayHurt() || c.strandsVIP()
}

// superseded returns ErrSuperseded if an update would restore what was taken out since it arrived.
func (s *serviceWrite) superseded(arrival spec.Desired) error {
	if s.Deletes || s.By.Creates != "" {
		return nil
	}

	name, before, after := s.stored.name, s.stored.from, s.stored.to
	_, existed := arrival.VirtualServers[name]
	if _, exists := before.VirtualServers[name]; existed && !exists {
		return fmt.Errorf("virtual server %q: %w", name, ErrSuperseded)
	}

	for address, server := range arrival.RealServers[name] {
		takenOut := server.Weight > 0 && before.RealServers[name][address].Weight == 0
		if takenOut && after.RealServers[name][address].Weight > 0 {
			return fmt.Errorf("real server %s: %w", address, ErrSuperseded)
		}
	}
	return nil
}
