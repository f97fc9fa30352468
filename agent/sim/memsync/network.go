// Package memsync simulates the kernel's side of connection sync: the IPVS connection table, the master and backup
// daemons, and the multicast between hosts. A connsync.Learner runs on it unchanged, also under testing/synctest.
//
// It has its own codec for the wire format, so that it does not share a mistake with the code under test.
package memsync

import (
	"bytes"
	"maps"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

const latency = 100 * time.Microsecond

// Network connects hosts. The zero value delivers everything. Callbacks are called without any lock of this package.
type Network struct {
	// Reachable reports whether a multicast message from one host gets to another now.
	Reachable func(from, to, iface string) bool

	mu    sync.Mutex
	hosts map[string]*Host
}

// Kernel supplies the current settings of a host.
type Kernel struct {
	// Settings returns the sync daemons and the timeouts.
	Settings func() ipvs.Settings
	// Refresh returns net.ipv4.vs.sync_refresh_period.
	Refresh func() time.Duration
}

// Host is a kernel from its boot until it loses power. It outlives restarts of the agent.
type Host struct {
	network *Network
	name    string
	kernel  Kernel
	booted  time.Time

	mu           sync.Mutex
	table        map[Key]*entry
	translations map[Key]translation
	// unsent is the master daemon's buffer, or nil.
	unsent   *batch
	inFlight []datagram
	sockets  map[*socket]bool
	watchers map[chan Conn]bool
	// silenced has the times until which packets to a service are dropped unless they match a connection.
	silenced map[netip.AddrPort]time.Time
}

// Boot returns a host with empty tables. It replaces an earlier one of that name.
func (n *Network) Boot(name string, k Kernel) *Host {
	h := &Host{
		network: n, name: name, kernel: k, booted: time.Now(), table: map[Key]*entry{}, translations: map[Key]translation{},
		sockets: map[*socket]bool{}, watchers: map[chan Conn]bool{}, silenced: map[netip.AddrPort]time.Time{},
	}
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.hosts == nil {
		n.hosts = map[string]*Host{}
	}
	n.hosts[name] = h
	return h
}

// PowerOff disconnects the host for good. Records that its master daemon has buffered are lost.
func (h *Host) PowerOff() {
	h.network.mu.Lock()
	defer h.network.mu.Unlock()
	maps.DeleteFunc(h.network.hosts, func(_ string, other *Host) bool { return other == h })
}

// channel is a multicast group on an interface.
type channel struct {
	iface string
	group netip.AddrPort
}

type datagram struct {
	channel
	data []byte
}

func (h *Host) multicast(on channel, data []byte) {
	n, d := h.network, datagram{on, bytes.Clone(data)}
	n.mu.Lock()
	hosts := slices.Collect(maps.Values(n.hosts))
	n.mu.Unlock()
	if !slices.Contains(hosts, h) {
		return
	}
	for _, to := range hosts {
		if to != h && on.iface != "lo" && (n.Reachable == nil || n.Reachable(h.name, to.name, on.iface)) {
			to.mu.Lock()
			to.inFlight = append(to.inFlight, d)
			to.mu.Unlock()
			time.AfterFunc(latency, to.receiveNext)
		}
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.notifySockets(d, connsync.Sent)
}

// receiveNext takes the oldest datagram, because timers that expire together run in any order.
func (h *Host) receiveNext() {
	backup := h.kernel.Settings().Backup
	h.mu.Lock()
	defer h.mu.Unlock()
	d := h.inFlight[0]
	h.inFlight = h.inFlight[1:]
	h.learn(backup, d)
	h.notifySockets(d, connsync.OnWire)
	h.notifySockets(d, connsync.Received)
}
