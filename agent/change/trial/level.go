package trial

import (
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// level is how well a virtual server is served. A change must not lower it.
type level int

const (
	down level = iota
	// failingOpen means that no server passes, but clients may be served anyway. Health cannot get worse.
	failingOpen
	// impaired means that a healthy server takes connections, but the service is below quorum.
	impaired
	// onBackups means that the service reaches its quorum only with its backup servers.
	onBackups
	quorate
)

// levelOf returns the level of a running virtual server. An unknown one is given the benefit of the doubt, since a
// rejection always rechecks.
func (v *Verifier) levelOf(running spec.Desired, name string) level {
	status, applied := v.Services.ServiceStatus(name)
	served := serving.Service(running.VirtualServers[name], status)

	switch {
	case !applied:
		return down
	case served.Reason == serving.OK, served.Verdict == spec.VerdictUnknown:
		return quorate
	case served.Reason == serving.BackupServers && status.State == spec.ServiceUp:
		return onBackups
	case served.Verdict == spec.VerdictYes, served.Reason == serving.BackupServers:
		return impaired
	case served.Reason == serving.FailOpen && status.LiveWeight > 0:
		// With below_percent, a service fails open while it still has healthy servers to lose.
		return impaired
	case served.Reason == serving.FailOpen:
		return failingOpen
	}
	return down
}

// neededWeights returns the healthy weight that the new and the running form need for a level. A changed quorum must be
// reachable from below, or the service would stay down after a reboot.
func (c change) neededWeights(keep level) (to, from int) {
	was, is := c.services()
	from = max(1, was.Quorum.Weight-was.Quorum.Hysteresis)

	switch {
	case keep < onBackups:
		return 1, 1
	case was.Quorum != is.Quorum:
		return max(1, is.Quorum.Weight+is.Quorum.Hysteresis), from
	}
	return from, from
}

// levelToKeep returns the level that the new form needs, given the current one. Taking servers out may cost the quorum
// if the remaining servers keep their traffic: an operator must be able to remove a faulty server that passes its check.
func (c change) levelToKeep(current level) level {
	switch {
	case !c.onlyTakesOut():
		return current
	case needsQuorum(c.to, c.name):
		return min(current, onBackups)
	}
	return min(current, impaired)
}

// needsQuorum reports whether the healthy servers of a virtual server can lose their traffic below the quorum.
func needsQuorum(d spec.Desired, name string) bool {
	// A tracker without a weight puts its VRRP instance into fault.
	for _, instance := range d.VRRPInstances {
		if track, tracks := instance.TrackVirtualServers[name]; tracks && track.Weight == 0 && !track.Inverse {
			return true
		}
	}

	// An anycast address is withdrawn. Unless it lists virtual servers, it tracks those that use it.
	service := d.VirtualServers[name]
	for _, anycast := range d.AnycastAddresses {
		tracksByDefault := len(anycast.TrackVirtualServers) == 0 && slices.Contains(anycast.Addresses, service.Address)
		if tracksByDefault || slices.Contains(anycast.TrackVirtualServers, name) {
			return true
		}
	}

	// A sorry server takes over from the remaining servers.
	return service.SorryServer != nil
}
