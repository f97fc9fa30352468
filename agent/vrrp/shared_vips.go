package vrrp

import (
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/election"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Two instances have the same address while it moves from one to the other.

// The other directors receive the same change a little later, and may take the former instance over until then. That usually
// takes less than promptReannounceDelay, and reannounceDelay covers a slow one.
const promptReannounceDelay, reannounceDelay = 50 * time.Millisecond, time.Second

// unshared returns the addresses that no other active client wants.
func (a *addressReconciler) unshared(c client, addresses []placedVIP) []placedVIP {
	for other := range a.clients {
		w := other.desiredState()
		wanted := func(p placedVIP) bool { return slices.Contains(w.addresses, p) }
		if other != c && w.active && slices.ContainsFunc(addresses, wanted) {
			addresses = slices.DeleteFunc(slices.Clone(addresses), wanted)
		}
	}
	return addresses
}

// announceInherited announces the instances that share an address with the previous form of a changed one. Neighbors may
// have learned the address from the director that was active for that instance. The caller holds mu.
func (e *Engine) announceInherited(changed []string, before []spec.VRRPInstance) {
	released := map[netip.Addr]bool{}
	for _, v := range before {
		for _, vip := range v.VIPs() {
			released[vip] = !vip.IsLinkLocalUnicast()
		}
	}
	if len(released) == 0 {
		return
	}

	isReleased := func(p placedVIP) bool { return released[p.prefix.Addr()] }
	for name, inst := range e.instances {
		if slices.ContainsFunc(inst.vips, isReleased) && !slices.Contains(changed, name) {
			go e.Reannounce(name)
			time.AfterFunc(promptReannounceDelay, func() { e.Reannounce(name) })
			time.AfterFunc(reannounceDelay, func() { e.Reannounce(name) })
		}
	}
}

// Reannounce announces the addresses of an instance again, if it is active and not muted.
func (e *Engine) Reannounce(name string) {
	e.mu.Lock()
	defer e.mu.Unlock()

	l, r := e.liveRouter(name)
	if r == nil {
		return
	}

	l.Post(func() {
		if r.machine.State() == spec.InstanceActive && !r.machine.Muted() {
			r.announce(l)
		}
	})
}

// Reconnected is Reannounce for an instance whose network has recovered, so that another router may be active too.
func (e *Engine) Reconnected(name string) {
	e.mu.Lock()
	defer e.mu.Unlock()

	if l, r := e.liveRouter(name); r != nil {
		l.Post(func() { r.step(l, l.Now(), election.Reconnected{}) })
	}
}
