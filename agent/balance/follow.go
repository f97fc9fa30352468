package balance

import (
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// SetRoles records which VRRP instances are active on this director. It returns the virtual servers that must enter or
// leave the kernel's table, which SyncRoles then applies.
func (b *Balancer) SetRoles(active map[string]bool) (services []string) {
	b.mu.Lock()
	defer b.mu.Unlock()

	changed := map[string]bool{}
	for instance, is := range active {
		was, known := b.roles[instance]
		changed[instance] = !known || was != is
	}
	services = b.followersOf(changed)

	// Passes read the map without the lock.
	b.roles = maps.Clone(b.roles)
	if b.roles == nil {
		b.roles = map[string]bool{}
	}
	maps.Copy(b.roles, active)
	return services
}

// followersOf returns the virtual servers with follow that depend on the marked instances. The caller holds mu.
func (b *Balancer) followersOf(instances map[string]bool) (services []string) {
	hasVIP := vipTest(b.desired, instances)
	for name, instance := range b.followed {
		if instances[instance] || hasVIP(name) {
			services = append(services, name)
		}
	}
	return services
}

// vipTest returns a function that reports whether one of the marked instances has the address of a virtual server. A
// director that holds the address needs the service even if it follows another instance, as it does while a VIP moves.
func vipTest(d *spec.Desired, instances map[string]bool) func(service string) bool {
	vips := sync.OnceValue(func() map[netip.Addr]bool {
		all := map[netip.Addr]bool{}
		for name, marked := range instances {
			if marked {
				for _, vip := range d.VRRPInstances[name].VIPs() {
					all[vip] = true
				}
			}
		}
		return all
	})
	return func(service string) bool { return vips()[d.VirtualServers[service].Address] }
}

// SyncRoles adds or removes virtual servers that follow VRRP instances, and waits until that is complete or ctx is done.
// Run retries failures.
func (b *Balancer) SyncRoles(ctx context.Context, services ...string) {
	if len(services) > 0 {
		_ = b.sync(ctx, request{changed: named(services...)}) // the pass logs failures
	}
}

// SetInstances is SetDesired for a change that affects only these VRRP instances. It returns the virtual servers that
// follow them.
func (b *Balancer) SetInstances(d spec.Desired, instances ...string) (followers []string) {
	b.mu.Lock()
	defer b.mu.Unlock()

	changed := map[string]bool{}
	for _, name := range instances {
		changed[name] = true
	}

	// The instances may gain or lose VIPs, which affects other virtual servers before the change than after it.
	followers = b.followersOf(changed)
	b.desired = &d
	followers = append(followers, b.followersOf(changed)...)
	slices.Sort(followers)
	followers = slices.Compact(followers)

	b.forgetRoles(d)
	b.pending.add(request{changed: named(followers...)})
	return followers
}

// Followers counts the virtual servers that follow VRRP instances, those of them that wait for this director to be
// active, and all virtual servers.
func (b *Balancer) Followers() (following, waiting, all int) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.desired == nil {
		return 0, 0, 0
	}

	holdsVIP := vipTest(b.desired, b.roles)
	for name, instance := range b.followed {
		active, started := b.roles[instance]
		inactive := started && !active
		lacksRole := inactive || !hasInstance(b.desired, instance)
		if lacksRole && !holdsVIP(name) {
			waiting++
		}
	}
	return len(b.followed), waiting, len(b.desired.VirtualServers)
}

// Role reports whether a VRRP instance is active here, and whether a virtual server follows it. known is false before
// SetRoles.
func (b *Balancer) Role(instance string) (active, known, followed bool) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, name := range b.followed {
		followed = followed || name == instance
	}
	active, known = b.roles[instance]
	return active, known, followed
}

// moduleSet names the kernel modules that a service needs. engine is its persistence engine, or "".
type moduleSet struct{ scheduler, engine string }

// loadModules preloads the kernel modules of virtual servers that follow VRRP instances. A takeover must not wait for a
// module, or fail because a kernel upgrade has removed the running kernel's modules.
func (b *Balancer) loadModules(ctx context.Context, desired spec.Desired) {
	b.mu.Lock()
	followed := slices.Sorted(maps.Keys(b.followed))
	b.mu.Unlock()

	for _, name := range followed {
		v, exists := desired.VirtualServers[name]
		need := moduleSet{scheduler: v.Scheduler}
		if v.Persistence != nil {
			need.engine = v.Persistence.Engine
		}
		if !exists || b.loaded[need] {
			continue
		}

		if b.loaded == nil {
			b.loaded = map[moduleSet]bool{}
		}
		b.loaded[need] = true
		if err := b.kernel.Load(ctx, need.scheduler, need.engine); err != nil {
			b.log.Warn("a virtual server cannot follow its VRRP instance", "virtual_server", name, "error", err)
		}
	}
}

func hasInstance(d *spec.Desired, name string) bool {
	_, exists := d.VRRPInstances[name]
	return exists
}

// recordFollowed records which VRRP instances virtual servers follow. changed lists those that may have changed, or is empty
// if all may. The caller holds mu.
func (b *Balancer) recordFollowed(d spec.Desired, changed []string) {
	if len(changed) == 0 {
		b.followed = map[string]string{}
		for name, v := range d.VirtualServers {
			if v.Follow != "" {
				b.followed[name] = v.Follow
			}
		}
		return
	}

	for _, name := range changed {
		if v := d.VirtualServers[name]; v.Follow != "" {
			b.followed[name] = v.Follow
		} else {
			delete(b.followed, name)
		}
	}
}

// forgetRoles drops the roles of deleted instances. A recreated instance needs a new SetRoles, and a renamed one keeps its
// state. The caller holds mu.
func (b *Balancer) forgetRoles(d spec.Desired) {
	for name := range b.roles {
		if _, exists := d.VRRPInstances[name]; exists {
			continue
		}

		roles := maps.Clone(b.roles)
		for renamed := range d.VRRPInstances {
			if _, known := roles[renamed]; !known && d.RenamedFrom(spec.KindVRRPInstance, renamed) == name {
				roles[renamed] = roles[name]
			}
		}
		delete(roles, name)
		b.roles = roles
	}
}

// standby has the services that are kept out of the table because of the VRRP instances that they follow, with the reasons.
type standby map[ipvs.ServiceKey]string

// standingBy returns the services whose instance is not active here. While that is not known, after a start, a service
// stays in the table or out of it: an active director that restarts must not lose its services for a moment.
func standingBy(desired spec.Desired, roles map[string]bool, actual ipvs.Table) standby {
	s := standby{}
	holdsVIP := vipTest(&desired, roles)

	for name, v := range desired.VirtualServers {
		if v.Follow == "" {
			continue
		}

		key := KeyOf(v)
		_, inTable := actual[key]
		_, exists := desired.VRRPInstances[v.Follow]
		active, known := roles[v.Follow]

		switch {
		case exists && active, holdsVIP(name):
			// Clients reach this director, so it needs the service.
		case !exists:
			s[key] = fmt.Sprintf("this director has no VRRP instance %q, which the service follows", v.Follow)
		case known && !active:
			s[key] = fmt.Sprintf("this director is not active in VRRP instance %q, which the service follows", v.Follow)
		case !known && !inTable:
			s[key] = fmt.Sprintf("VRRP instance %q, which the service follows, has not started yet", v.Follow)
		}
	}
	return s
}

// addBarred adds the services that Config.Barred keeps out of the table.
func (s standby) addBarred(desired spec.Desired, barred func(name string) string) {
	for name := range desired.VirtualServers {
		if reason := barred(name); reason != "" {
			s[KeyOf(desired.VirtualServers[name])] = reason
		}
	}
}

// strays returns the services that are in the table although they are on standby.
func (s standby) strays(table ipvs.Table) ipvs.Table {
	found := ipvs.Table{}
	for key := range s {
		if service, inTable := table[key]; inTable {
			found[key] = service
		}
	}
	return found
}

// toRecord returns the services that the agent must own: the desired ones, and strays that it will remove. Under the policy
// drift.Report, an externally created stray is kept.
func (b *Balancer) toRecord(seen observation, undo scope) ipvs.Table {
	strays := seen.standby.strays(seen.table)
	if b.policy == drift.Report {
		maps.DeleteFunc(strays, func(key ipvs.ServiceKey, _ ipvs.Service) bool { return !undo.has(seen.names[key]) })
	}
	maps.Copy(strays, seen.desired)
	return strays
}

// strayDrift returns the drift of services that are in the table although they are on standby, and were absent when the
// table was last written.
func strayDrift(strays, lastApplied ipvs.Table, names map[ipvs.ServiceKey]string) []spec.Drift {
	found := []spec.Drift{}
	for _, key := range slices.SortedFunc(maps.Keys(strays), ipvs.ServiceKey.Compare) {
		if _, ours := lastApplied[key]; !ours {
			fields{found: &found, drift: spec.Drift{Kind: spec.KindVirtualServer, Name: names[key]}}.present(true, false)
		}
	}
	return found
}
