package membgp

import (
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Peering is what a router expects of the sessions on one of its addresses.
type Peering struct {
	RouterAS, DirectorAS uint32
	// Neighbors are the source addresses that it accepts. If empty, it accepts all.
	Neighbors   []netip.Addr
	Password    string
	TTLSecurity bool
	// BFD has the router's timers, or is nil.
	BFD *spec.BFD
}

func (p Peering) accepts(source netip.Addr) bool {
	return len(p.Neighbors) == 0 || slices.Contains(p.Neighbors, source)
}

// Router accepts sessions and forwards along all best routes. Set its fields before use.
type Router struct {
	Name     string
	Peerings map[netip.Addr]Peering
	// Lag is how long the router forwards by its old routes after a change.
	Lag time.Duration

	sessions  sync.WaitGroup
	mu        sync.Mutex
	neighbors map[endpoints]*neighbor
	// installed is the forwarding table. pending are its next versions.
	installed forwardingTable
	pending   []forwardingTable
}

type endpoints struct{ source, destination netip.Addr }

type forwardingTable struct {
	due      time.Time
	nextHops map[netip.Addr][]string
}

// neighbor is the router's state for one director on one peering. A failure replaces it.
type neighbor struct {
	host string
	// id is the BGP identifier of its last established session.
	id string
	// conn is nil during a graceful restart.
	conn net.Conn
	// restartTime is 0 unless the established session has graceful restart.
	restartTime time.Duration
	routes      map[netip.Addr]route
	// Each timer drops the neighbor.
	restartTimer, bfdTimer *time.Timer
}

type route struct {
	// cost is lowest for the best routes.
	cost  int64
	stale bool
}

// NextHops returns the sorted names of the hosts to which the router forwards an address.
func (r *Router) NextHops(vip netip.Addr) []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	for len(r.pending) > 0 && !r.pending[0].due.After(time.Now()) {
		r.installed, r.pending = r.pending[0], r.pending[1:]
	}
	return slices.Compact(slices.Sorted(slices.Values(r.installed.nextHops[vip])))
}

// RouterIDs returns the BGP identifiers of the neighbors.
func (r *Router) RouterIDs() (ids []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, n := range r.neighbors {
		ids = append(ids, n.id)
	}
	return ids
}

// Restart closes all sessions and forgets their routes.
func (r *Router) Restart() {
	r.mu.Lock()
	all := slices.Collect(maps.Values(r.neighbors))
	r.mu.Unlock()
	for _, n := range all {
		r.drop(n)
	}
}

// selectRoutes schedules the next forwarding table. The caller holds mu.
func (r *Router) selectRoutes() {
	nextHops, costs := map[netip.Addr][]string{}, map[netip.Addr]int64{}
	for _, n := range r.neighbors {
		for vip, route := range n.routes {
			if best, found := costs[vip]; !found || route.cost < best {
				nextHops[vip], costs[vip] = []string{n.host}, route.cost
			} else if route.cost == best {
				nextHops[vip] = append(nextHops[vip], n.host)
			}
		}
	}
	r.pending = append(r.pending, forwardingTable{time.Now().Add(r.Lag), nextHops})
}

// admit returns the neighbor of a new connection, or nil to reject it. A second connection counts as a graceful restart
// if the session has agreed on that (RFC 4724 §5). The caller then closes the replaced one.
func (r *Router) admit(conn net.Conn, p path) (n *neighbor, replaced net.Conn) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch n = r.neighbors[p.endpoints]; {
	case !p.peering.accepts(p.source), n != nil && n.conn != nil && n.restartTime == 0:
		return nil, nil
	case n == nil:
		n = &neighbor{routes: map[netip.Addr]route{}}
		n.restartTimer, n.bfdTimer = r.newDropTimer(n), r.newDropTimer(n)
		if r.neighbors == nil {
			r.neighbors = map[endpoints]*neighbor{}
		}
		r.neighbors[p.endpoints] = n
	}
	replaced = n.conn
	n.beginRestart()
	n.conn, n.host = conn, p.process.host
	return n, replaced
}

// newDropTimer returns a stopped timer.
func (r *Router) newDropTimer(n *neighbor) *time.Timer {
	t := time.AfterFunc(time.Hour, func() { r.drop(n) })
	t.Stop()
	return t
}

// drop removes a neighbor with its session and routes.
func (r *Router) drop(n *neighbor) {
	r.mu.Lock()
	conn := n.conn
	r.forget(n)
	r.mu.Unlock()
	if conn != nil {
		_ = conn.Close()
	}
}

// forget is drop for a caller that holds mu and closes the connection.
func (r *Router) forget(n *neighbor) {
	n.conn = nil
	n.restartTimer.Stop()
	n.bfdTimer.Stop()
	maps.DeleteFunc(r.neighbors, func(_ endpoints, other *neighbor) bool { return other == n })
	if len(n.routes) > 0 {
		r.selectRoutes()
	}
}

// beginRestart keeps the routes as stale ones, if the session has agreed on that.
func (n *neighbor) beginRestart() {
	if n.restartTime > 0 {
		for vip, r := range n.routes {
			n.routes[vip] = route{cost: r.cost, stale: true}
		}
		n.restartTimer.Reset(n.restartTime)
	}
	n.conn, n.restartTime = nil, 0
}

func (n *neighbor) endRestart() {
	n.restartTimer.Stop()
	maps.DeleteFunc(n.routes, func(_ netip.Addr, r route) bool { return r.stale })
}
