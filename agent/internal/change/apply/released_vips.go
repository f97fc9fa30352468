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
	// releaseMemory is the default timeout of an idle IPVS connection. Any connection after that is a new one, so another
	// program has taken over the VIP.
	releaseMemory = 15 * time.Minute
)

// VIPIsGone reports whether clients can no longer reach this director on an address, because the configuration has given it up.
// A failover never has that effect: the VIP stays in the configuration, and may return.
func (a *Applier) VIPIsGone(vip netip.Addr) bool {
	if !a.released.isSettled(vip, time.Now()) {
		return false
	}

	// keepalived may take the VIP at any moment, with the connections that were synchronized to this director.
	return !a.sys.Host.IsLocal(vip) && !a.sys.Host.Keepalived.MayRun()
}

// releasedVIPs records when addresses have left the running state. A restart forgets them. The zero value is ready to use.
type releasedVIPs struct {
	mu sync.Mutex
	at map[netip.Addr]time.Time
}

func (r *releasedVIPs) update(before, after spec.Desired, now time.Time) {
	had, has := vipsOf(before), vipsOf(after)

	r.mu.Lock()
	defer r.mu.Unlock()
	if r.at == nil {
		r.at = map[netip.Addr]time.Time{}
	}

	for vip := range had {
		r.at[vip] = now
	}
	maps.DeleteFunc(r.at, func(vip netip.Addr, at time.Time) bool { return has[vip] || now.Sub(at) >= releaseMemory })
}

func (r *releasedVIPs) isSettled(vip netip.Addr, now time.Time) bool {
	r.mu.Lock()
	defer r.mu.Unlock()

	at, released := r.at[vip]
	age := now.Sub(at)
	return released && age >= releaseSettles && age < releaseMemory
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
