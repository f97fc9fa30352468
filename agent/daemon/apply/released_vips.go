package apply

import (
	"maps"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	// releaseSettles leaves an apply the time to put a VIP into another object.
	releaseSettles = 5 * time.Second
	// releaseMemory covers a destroy that is run again. Later, another program may manage the VIP, and be in a failover.
	releaseMemory = 15 * time.Minute
)

// ReleasedLately reports whether the configuration has given up a VIP, and nothing has brought it back. A failover
// never has that effect, because the VIP stays in the configuration.
func (a *Applier) ReleasedLately(vip netip.Addr) bool {
	if !a.released.isSettled(vip, time.Now()) {
		return false
	}

	// Another program has taken the VIP, so a later gap is that program's failover.
	if a.sys.Host.IsLocal(vip) {
		a.released.forget(vip)
		return false
	}
	return true
}

// releasedVIPs records when addresses have left the running state. A restart forgets them. The zero value is ready to use.
type releasedVIPs struct {
	mu sync.Mutex
	at map[netip.Addr]time.Time
	// configured has the VIPs of the last update. The running state cannot tell them, because a pass that only applies
	// services may already have published the deletion of an instance.
	configured map[netip.Addr]bool
}

func (r *releasedVIPs) update(d spec.Desired, now time.Time) {
	has := vipsOf(d)

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.at == nil {
		r.at = map[netip.Addr]time.Time{}
	}

	maps.DeleteFunc(r.at, func(vip netip.Addr, at time.Time) bool { return has[vip] || now.Sub(at) >= releaseMemory })
	for vip := range r.configured {
		if !has[vip] {
			r.at[vip] = now
		}
	}
	r.configured = has
}

func (r *releasedVIPs) isSettled(vip netip.Addr, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	at, released := r.at[vip]
	age := now.Sub(at)
	return released && age >= releaseSettles && age < releaseMemory
}

func (r *releasedVIPs) forget(vip netip.Addr) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.at, vip)
}

func vipsOf(d spec.Desired) map[netip.Addr]bool {
	all := d.InstanceVIPs()
	for _, anycast := range d.AnycastAddresses {
		for _, address := range anycast.Addresses {
			all[address] = true
		}
	}
	return all
}
