package balance

import (
	"maps"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// retiring has the former endpoints of anycast services, and when each leaves the table. Directors move a service one
// after another, and routers need time to drop a withdrawn route, so packets for the former endpoint keep arriving.
// A restart removes these endpoints early.
type retiring map[ipvs.ServiceKey]time.Time

// update adds the endpoints that virtual servers have just left, and drops those that have expired or are in use
// again. before has the endpoints of the previous pass, by virtual server.
func (r retiring) update(before map[string]ipvs.ServiceKey, seen observation, desired spec.Desired, now time.Time) {
	for name, key := range seen.keys {
		former, known := before[name]
		if !known || former == key {
			continue
		}
		if anycast := desired.AnycastAt(desired.VirtualServers[name].Address); anycast != "" {
			r[former] = now.Add(desired.AnycastAddresses[anycast].WithdrawDelay.Std())
		}
	}

	maps.DeleteFunc(r, func(key ipvs.ServiceKey, until time.Time) bool {
		inUseAgain := seen.names[key] != ""

		// Only a pass that reads the whole table can remove an expired endpoint.
		removable := !seen.isPart() && !now.Before(until)
		return inUseAgain || removable
	})
}

// keep adds the retiring endpoints among these services to a goal, unchanged.
func (r retiring) keep(goal, table ipvs.Table, services []ipvs.ServiceKey, now time.Time) {
	for _, key := range services {
		if service, inTable := table[key]; inTable && now.Before(r[key]) {
			goal[key] = service
		}
	}
}

// next returns when the first endpoint expires.
func (r retiring) next() (first time.Time, ok bool) {
	for _, until := range r {
		if !ok || until.Before(first) {
			first, ok = until, true
		}
	}
	return first, ok
}
