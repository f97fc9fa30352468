package system

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/balance/ipvssettings"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// FollowTimeout bounds how long the addresses of an instance wait for the services that follow it. It takes a few
// milliseconds, unless an upgrade has the table just then.
const FollowTimeout = time.Second

// SetRoles has the virtual servers that follow VRRP instances enter or leave the kernel's table. It returns when they
// have, so that the addresses come after them and go before them. The settings are first: with connection sync, the
// kernel must not drop packets of a service that leaves.
func (s *System) SetRoles(active map[string]bool) {
	ctx, cancel := context.WithTimeout(context.Background(), FollowTimeout)
	defer cancel()

	s.Learner.SetRoles(active)
	services := s.Balancer.SetRoles(active)
	if s.Followers() != ipvssettings.NoFollowers {
		s.Settings.SyncFollowers(ctx)
	}
	s.Balancer.SyncRoles(ctx, services...)
	if len(services) > 0 {
		s.Learner.AwaitRestored(ctx)
	}
}

// stragglerTime is how long neighbors may still send packets to a former holder.
const stragglerTime = time.Second

// FollowersLinger implements vrrp.Config.RoleLinger. A drain keeps the VIPs local, so without its services this director would refuse
// the connections that still arrive. One that is a real server accepts them itself, and must not balance those of its successor.
func (s *System) FollowersLinger(instance string) time.Duration {
	d := s.Running()
	if d.VRRPInstances[instance].DrainTimeout == nil {
		return 0
	}

	followers := d.Followers(instance)
	isServer := func(service string) bool { return d.ForwardsTo(service, s.ownAddresses(d)) }
	if len(followers) == 0 || slices.ContainsFunc(followers, isServer) {
		return 0
	}
	return stragglerTime
}

// Followers returns the state of the virtual servers that follow VRRP instances.
func (s *System) Followers() ipvssettings.Followers {
	switch following, waiting, all := s.Balancer.Followers(); {
	case following == 0:
		return ipvssettings.NoFollowers
	case waiting == 0:
		return ipvssettings.FollowersServe
	case waiting < all:
		return ipvssettings.FollowersDiffer
	}
	return ipvssettings.FollowersWait
}

// Inactive implements check.Presence. It returns the VIPs of the instances that are not active here.
func (s *System) Inactive() map[netip.Addr]bool {
	elsewhere := map[netip.Addr]bool{}
	states := s.Engine.States()
	for name, v := range s.Running().VRRPInstances {
		for _, vip := range v.VIPs() {
			// A VIP that several instances share is inactive only if all of them are.
			inactive, shared := elsewhere[vip]
			activeInAnother := shared && !inactive
			elsewhere[vip] = states[name] != spec.InstanceActive && !activeInAnother
		}
	}

	maps.DeleteFunc(elsewhere, func(_ netip.Addr, inactive bool) bool { return !inactive })
	return elsewhere
}

// Role implements ipvssettings.Roles. Without an engine, no instance is active. An instance that virtual servers follow
// counts as active while they are in the kernel's table, because the VIPs do not wait for the sync daemons.
func (s *System) Role(instance string) ipvssettings.Role {
	if s.Engine == nil {
		return ipvssettings.RoleInactive
	}

	v, exists := s.Engine.InstanceStatus(instance)
	if active, known, followed := s.Balancer.Role(instance); exists && followed && known {
		if active {
			return ipvssettings.RoleActive
		}
		return ipvssettings.RoleInactive
	}

	settings := s.Store.Desired().IPVSSettings
	syncFollowsAnother := settings != nil && settings.ConnectionSync != nil && settings.ConnectionSync.Follow != instance
	switch {
	case !exists && syncFollowsAnother:
		// The instance was renamed, and the settings are about to follow.
		return ipvssettings.RoleUnknown
	case exists && v.State == spec.InstanceActive:
		return ipvssettings.RoleActive
	case exists && v.State == spec.InstanceInitialize:
		return ipvssettings.RoleUnknown
	}
	return ipvssettings.RoleInactive
}
