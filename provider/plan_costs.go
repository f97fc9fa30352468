package provider

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// leavingServers collects the real servers that a plan takes away. Terraform plans one resource at a time and does not say
// which is the last, so the first one waits a moment for the others, and speaks for all.
type leavingServers struct {
	cluster   *cluster
	transfers *plannedTransfers

	mu sync.Mutex
	// from has the directors that lose a server, by its key.
	from map[string][]string
	// last is when the last one came, and collecting says that somebody waits for more.
	last       time.Time
	collecting bool
	// deadline is when a plan stops waiting.
	deadline time.Time
}

const (
	// quietTime without another server ends the collection.
	quietTime = 100 * time.Millisecond
	// maxQuietWait bounds how long a plan waits in all.
	maxQuietWait = time.Second
)

// newLeavingServers returns an empty collection.
func newLeavingServers(c *cluster, transfers *plannedTransfers) *leavingServers {
	return &leavingServers{cluster: c, transfers: transfers}
}

// add records servers that a director loses.
func (l *leavingServers) add(director string, servers ...string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.from == nil {
		l.from = map[string][]string{}
	}
	for _, key := range servers {
		l.from[key] = append(l.from[key], director)
	}
	if len(servers) > 0 {
		l.last = time.Now()
	}
}

// collect returns the servers once no more come; nil if there are none, or if another resource collects them.
func (l *leavingServers) collect(ctx context.Context) map[string][]string {
	l.mu.Lock()
	if l.collecting || len(l.from) == 0 {
		l.mu.Unlock()
		return nil
	}
	l.collecting = true
	if l.deadline.IsZero() {
		l.deadline = time.Now().Add(maxQuietWait)
	}
	for {
		until := l.last.Add(quietTime)
		if until.After(l.deadline) {
			until = l.deadline
		}
		wait := time.Until(until)
		if wait <= 0 || ctx.Err() != nil {
			break
		}
		l.mu.Unlock()
		time.Sleep(wait)
		l.mu.Lock()
	}
	defer l.mu.Unlock()
	all := l.from
	l.from, l.collecting = nil, false
	return all
}

// warn says how many connections have to end before the servers that a plan takes away are gone. Servers that pass
// to another resource stay.
func (l *leavingServers) warn(ctx context.Context, diags *diag.Diagnostics) {
	leaving := l.collect(ctx)
	if len(leaving) == 0 || l.cluster.hasWritten() {
		return
	}
	names := map[string]bool{}
	for _, from := range leaving {
		for _, name := range from {
			names[name] = true
		}
	}
	directors, _ := l.cluster.find(slices.Sorted(maps.Keys(names)))
	seen := inParallel(ctx, directors, func(ctx context.Context, d *director) (*spec.Status, error) {
		return d.client.Status(ctx)
	}).values() // what a director does not tell is left out: the plan is none the worse for it
	servers, connections := 0, uint64(0)
	for key, from := range leaving {
		most := uint64(0) // directors that tell each other of connections all count them
		for _, name := range from {
			if status := seen[name]; status != nil {
				most = max(most, connectionsOf(status, key))
			}
		}
		if most > 0 && !l.transfers.awaitTransfer(from[0], objectID{spec.KindRealServer, key},
			objectID{spec.KindRealServerGroup, nameIn(key)}) {
			servers, connections = servers+1, connections+most
		}
	}
	if servers > 0 {
		diags.AddWarning(fmt.Sprintf("This Plan Drains %s With %s", count(servers, "Server"), count(connections, "Connection")),
			"The apply waits until they have ended, as long as drain_timeout says.")
	}
}

// connectionsOf returns how many connections a real server has on a director.
func connectionsOf(s *spec.Status, key string) uint64 {
	k, err := spec.ParseServerKey(key)
	if err != nil {
		return 0
	}
	service := s.VirtualServers[k.VirtualServer]
	server := service.RealServers[k.Address.String()]
	n := server.ActiveConnections
	if service.Identity.Protocol == spec.UDP || service.Identity.FirewallMark != 0 { // the kernel counts these as inactive
		n += server.InactiveConnections
	}
	return n
}

func count[N int | uint64](n N, what string) string {
	if n == 1 {
		return "1 " + what
	}
	return fmt.Sprintf("%d %ss", n, what)
}

// sameVirtualRouter reports whether other routers see one virtual router in two instances.
func sameVirtualRouter(a, b spec.VRRPInstance) bool {
	return a.Interface == b.Interface && a.VirtualRouterID == b.VirtualRouterID && a.Family() == b.Family()
}

// failoverImpact warns of an update that moves the VIPs to another director or takes them down for an election.
func failoverImpact(ctx context.Context, c *cluster, key string, want map[string]spec.VRRPInstance) (diags diag.Diagnostics) {
	var active string
	before, after := map[string]int{}, map[string]int{} // priorities
	for name, d := range c.directors {
		s, err := d.snapshot(ctx)
		if err != nil {
			continue
		}
		instance, exists := s.VRRPInstances[d.keyOf(objectID{spec.KindVRRPInstance, key})]
		if !exists {
			continue
		}
		if instance.Status.State == spec.InstanceActive {
			active = name
		}
		before[name] = instance.Status.EffectivePriority
		will, stays := want[name]
		if stays {
			after[name] = before[name] + will.Priority - instance.Spec.Priority
		}
		if active == name && after[name] != 0 && !sameVirtualRouter(will, instance.Spec) {
			away := spec.ActiveDownInterval(will.Version, will.Priority, will.AdvertisementInterval.Std())
			diags.AddWarning(fmt.Sprintf("VRRP Instance %s Is Away For About %s", key, away.Round(100*time.Millisecond)),
				"With another virtual_router_id or interface it starts anew, on "+name+" as before.")
			return diags
		}
	}
	next := best(after, active)
	if active == "" || next == "" || next == active || best(before, active) != active {
		return diags
	}
	if _, stays := after[active]; stays && !want[next].Preempt {
		return diags
	}
	diags.AddWarning(fmt.Sprintf("VRRP Instance %s Hands Its Addresses Over Once", key),
		fmt.Sprintf("%s becomes active in the place of %s.", next, active))
	return diags
}

// best returns the director with the highest priority; of several, the active one.
func best(priorities map[string]int, active string) (name string) {
	for _, other := range slices.Sorted(maps.Keys(priorities)) {
		if name == "" || priorities[other] > priorities[name] || priorities[other] == priorities[name] && other == active {
			name = other
		}
	}
	return name
}
