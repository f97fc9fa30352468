package agent

import (
	"context"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// followTimeout bounds how long the addresses of an instance wait for the services that follow it. It takes a few
// milliseconds, unless an upgrade has the table just then.
const followTimeout = time.Second

// setRoles has the virtual servers that follow VRRP instances enter or leave the kernel's table. It returns when they
// have, so that the addresses come after them and go before them. The settings are first: with connection sync, the
// kernel must not drop packets of a service that leaves.
func (a *Agent) setRoles(active map[string]bool) {
	ctx, cancel := context.WithTimeout(context.Background(), followTimeout)
	defer cancel()
	services := a.balancer.SetRoles(active)
	if a.followers() != ipvssettings.NoFollowers {
		a.settings.SyncFollowers(ctx)
	}
	a.balancer.SyncRoles(ctx, services...)
}

func (a *Agent) followers() ipvssettings.Followers {
	switch following, waiting, all := a.balancer.Followers(); {
	case following == 0:
		return ipvssettings.NoFollowers
	case waiting == 0:
		return ipvssettings.FollowersServe
	case waiting < all:
		return ipvssettings.FollowersDiffer
	}
	return ipvssettings.FollowersWait
}

// addLoopWarningsOf adds the loop warnings of one virtual server, which is all that the status has. It asks the kernel
// only where there may be some.
func (a *Agent) addLoopWarningsOf(ctx context.Context, s *spec.Status, virtualServer string) {
	if a.store.Desired().MayLoop(virtualServer) {
		s.IPVSSettings, _ = a.settings.Status(ctx)
		a.addLoopWarnings(s)
	}
}

// addLoopWarnings adds the machine's own addresses to a status, and to virtual servers that some of their connections
// go round between directors. It returns the machine's interfaces, or nil if they are not known: whoever reads the facts
// of the machine is told why.
func (a *Agent) addLoopWarnings(s *spec.Status) (interfaces map[string]spec.NetworkInterface) {
	if a.plane.interfaces == nil {
		return nil
	}
	interfaces, err := a.plane.interfaces()
	if err != nil {
		return nil
	}
	d := a.store.Desired()
	s.Addresses = d.OwnAddresses(interfaces)
	warnOfLoops(d, s.VirtualServers, *s)
	return interfaces
}

// warnOfLoops adds a warning to the services whose connections go round between directors. on has the machine's own
// addresses and its settings.
func warnOfLoops(d spec.Desired, services map[string]spec.VirtualServerStatus, on spec.Status) {
	if bypassed(d.IPVSSettings, on.IPVSSettings) {
		return
	}
	for name, service := range services {
		if loops := d.LoopWarnings(name, on.Addresses); loops != nil {
			service.WarningFields = slices.Concat(service.WarningDetails, loops).Fields()
			services[name] = service
		}
	}
}

// bypassed reports whether the kernel of a backup does not balance although it has the services in its table: somebody
// has set backup_only, and the backup sync daemon runs on backups alone.
func bypassed(asked *spec.IPVSSettings, is spec.IPVSSettingsState) bool {
	return asked != nil && asked.ConnectionSync != nil && asked.ConnectionSync.Follow != "" &&
		is.Sysctls["net.ipv4.vs.backup_only"] == 1
}
