package serving

import (
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Index finds what a director has on a VIP without a look at its other objects. Its parts are built on first use, so the snapshot
// must not change. It is not safe for concurrent use.
type Index struct {
	snapshot *spec.Snapshot
	// services has sorted names.
	services  map[vipKey][]string
	instances map[netip.Addr][]string
	positions map[netip.Addr]position
}

// vipKey identifies the traffic that moves between directors as a whole.
type vipKey struct {
	address netip.Addr
	mark    int64
	family  spec.Family
}

func keyOf(v spec.VirtualServer) vipKey { return vipKey{v.Address, v.FirewallMark, v.Family} }

// IndexOf returns the index of a snapshot, which is nil for an unreachable director.
func IndexOf(s *spec.Snapshot) *Index {
	if s == nil {
		s = &spec.Snapshot{}
	}
	return &Index{snapshot: s, positions: map[netip.Addr]position{}}
}

// ServicesOn returns the services whose traffic moves with these VIPs.
func (x *Index) ServicesOn(vips []netip.Addr) (names []string) {
	for _, vip := range vips {
		names = append(names, x.movingWith(vipKey{address: vip})...)
	}
	return names
}

// IsTroubled reports whether the director fails a service on some VIPs that another director might serve.
func (x *Index) IsTroubled(vips []netip.Addr) bool {
	isBlocked := func(vip netip.Addr) bool { return x.positionOn(vip).service().Reason == NotForwarded }
	fails := func(service string) bool { return Fails(x.snapshot, service) }
	return slices.ContainsFunc(vips, isBlocked) || slices.ContainsFunc(x.ServicesOn(vips), fails)
}

func (x *Index) movingWith(key vipKey) []string {
	if x.services == nil {
		x.indexServices()
	}
	return x.services[key]
}

func (x *Index) indexServices() {
	x.services = map[vipKey][]string{}
	add := func(key vipKey, name string) { x.services[key] = append(x.services[key], name) }

	for name, service := range x.snapshot.VirtualServers {
		add(keyOf(service.Spec), name)
		if follow := service.Spec.Follow; follow != "" {
			for _, vip := range x.snapshot.VRRPInstances[follow].Spec.VIPs() {
				add(vipKey{address: vip}, name)
			}
		}

		// Clients use the previous VIP for as long as an edit is staged.
		if staged := service.Status.StagedAddress; staged != "" {
			previous, _ := netip.ParseAddr(staged) // the director has formatted it
			add(vipKey{address: previous}, name)
		}
	}

	for key, names := range x.services {
		slices.Sort(names)
		x.services[key] = slices.Compact(names)
	}
}

func (x *Index) instancesWith(vip netip.Addr) []string {
	if x.instances == nil {
		x.instances = map[netip.Addr][]string{}
		for name, instance := range x.snapshot.VRRPInstances {
			// The zero address matches any instance.
			for _, address := range append(instance.Spec.VIPs(), netip.Addr{}) {
				x.instances[address] = append(x.instances[address], name)
			}
		}
	}
	return x.instances[vip]
}

// isActiveFor reports whether a VRRP instance with a VIP is active.
func (x *Index) isActiveFor(vip netip.Addr) bool {
	isActive := func(name string) bool { return x.snapshot.VRRPInstances[name].Status.State == spec.InstanceActive }
	return vip.IsValid() && slices.ContainsFunc(x.instancesWith(vip), isActive)
}

// positionOn is the function of that name for this director.
func (x *Index) positionOn(vip netip.Addr) position {
	c, isKnown := x.positions[vip]
	if !isKnown {
		for _, name := range x.instancesWith(vip) {
			c = c.or(instancePosition(name, x.snapshot.VRRPInstances[name].Status))
		}
		c = c.or(anycastPositionOn(x.snapshot, vip))
		x.positions[vip] = c
	}
	return c
}
