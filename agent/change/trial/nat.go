package trial

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/agent/change/staging"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// The responses of NAT servers need a route through the director, and IP forwarding there. Health checks need neither.

// admitSettings rejects IPVS settings that turn IP forwarding off under a working NAT service.
func (v *Verifier) admitSettings(w Write) error {
	if !w.Verify || w.Deletes || w.DryRun {
		return nil
	}

	before, after, err := v.preview(w)
	if err != nil {
		return err
	}

	running := staging.Effective(before)
	for _, family := range []spec.Family{spec.IPv4, spec.IPv6} {
		// Forwarding may have been left on by an earlier write, which is no reason to reject this one.
		now, then := v.Forwarding(family, after.IPVSSettings)
		isConcerned := before.IPVSSettings.SetsForwarding(family) || after.IPVSSettings.SetsForwarding(family)
		if turnsOff := now && !then && isConcerned; !turnsOff {
			continue
		}

		for _, name := range slices.Sorted(maps.Keys(running.VirtualServers)) {
			if service := running.VirtualServers[name]; v.DerivesForwarding(after, &service) {
				continue
			}

			if usesNAT(eligible(running, name, withBackupServers), name, family) && v.levelOf(running, name) != down {
				why := fmt.Sprintf("it uses nat, and the change turns IP forwarding off, at the next reboot if not now. Keep "+
					"sysctls.%s = true, or change or destroy the virtual server in an earlier apply", spec.ForwardingSysctl(family))
				return &spec.Regression{RetryFor: SiblingWait, Reason: wouldStop(name, why)}
			}
		}
	}
	return nil
}

// tryNAT rejects a virtual server that comes to need IP forwarding on a director without it: it switches to NAT, or no longer
// derives the forwarding.
func (v *Verifier) tryNAT(c change) error {
	_, service := c.services()
	family := service.AddressFamily()
	if !v.needsHostForwarding(c.to, c.name, family) || v.needsHostForwarding(c.from, c.name, family) {
		return nil
	}
	if v.ForwardsResponses(c.to, c.name) {
		return nil
	}

	why := fmt.Sprintf("nat needs IP forwarding, which is off, or will be after a reboot. Set sysctls.%s = true in "+
		"lvs_ipvs_settings, in an earlier apply or with depends_on", spec.ForwardingSysctl(family))
	return &spec.Regression{RetryFor: SiblingWait, Reason: wouldStop(c.name, why)}
}

func (v *Verifier) needsHostForwarding(d spec.Desired, name string, family spec.Family) bool {
	service := d.VirtualServers[name]
	return usesNAT(d, name, family) && !v.DerivesForwarding(d, &service)
}

func usesNAT(d spec.Desired, name string, family spec.Family) bool {
	service := d.VirtualServers[name]
	for _, server := range d.RealServers[name] {
		if server.Method(&service) == spec.NAT {
			return service.AddressFamily() == family
		}
	}
	return false
}

// trySource rejects a source NAT address that would not be where the VIP is.
func (v *Verifier) trySource(c change) error {
	was, is := c.services()
	source := is.SourceAddress()
	problem := c.to.SourceSeparation(is)
	if problem == "" || source == was.SourceAddress() {
		return nil
	}

	// Unlike the VIP of another instance, the host's own address is here whenever this director has the traffic.
	isHostAddress := c.to.SourceOf(source) == nil && v.IsLocal(source)
	if isHostAddress {
		return nil
	}

	return &spec.Regression{RetryFor: SiblingWait, Reason: wouldStop(c.name, problem+": "+spec.FixSourceSeparation)}
}

// tryAhead is the trial of a dry run. Only the active director sees the responses of NAT servers, and it is written
// last, so it probes their return route before the backup directors change. It runs no health check.
func (v *Verifier) tryAhead(ctx context.Context, c change, keep level) error {
	c = c.eligibleAt(keep)
	if _, service := c.services(); keep <= failingOpen || !usesNAT(c.to, c.name, service.AddressFamily()) {
		return nil
	}

	servers := slices.Collect(maps.Keys(c.to.RealServers[c.name]))
	return v.tryPath(ctx, c, v.withoutFailing(c.name, servers))
}
