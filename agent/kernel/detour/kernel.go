package detour

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/google/nftables"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
)

const (
	tablePrefix = "lvs-drain-"
	// defaultCapacity takes about 100 MB of kernel memory when it is used up.
	defaultCapacity = 1_000_000
	// The host's filters at the default priority come first, and a packet is counted even if it is passed on again.
	countingPriority, actingPriority = 9, 10
)

// Kernel is the Network of the caller's network namespace. It needs CAP_NET_ADMIN.
//
// Between calls, it has sockets and goroutines only while one of its maps has an entry. mu guards the fields below it, and
// is held during every write to the kernel.
type Kernel struct {
	// Capacity is the number of own connections, open or closed, at which Forward returns ErrFull.
	Capacity uint32

	census census

	mu sync.Mutex
	*sockets
	prepared   map[nft.Table]preparation
	forwarding map[nft.Table]plan
	keeping    map[string]*kept
	// reviewed is when the claims were last checked.
	reviewed time.Time
}

// NewKernel returns a Kernel without drains.
func NewKernel() *Kernel {
	return &Kernel{
		Capacity:   defaultCapacity,
		census:     census{list: listConnections},
		prepared:   map[nft.Table]preparation{},
		forwarding: map[nft.Table]plan{},
		keeping:    map[string]*kept{},
	}
}

// Close leaves the drains in the kernel, where they expire unless the next agent repeats them.
func (k *Kernel) Close() {
	k.mu.Lock()
	defer k.mu.Unlock()

	clear(k.prepared)
	clear(k.forwarding)
	clear(k.keeping)
	k.closeIfIdle()
}

func (k *Kernel) closeIfIdle() {
	if k.sockets != nil && len(k.prepared)+len(k.forwarding)+len(k.keeping) == 0 {
		k.close()
		k.sockets = nil
		k.census.forget()
	}
}

func (k *Kernel) withSockets(do func() error) (err error) {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.sockets == nil {
		if k.sockets, err = openSockets(func() { k.react(k.followMoves) }, func() { k.react(k.restoreTables) }); err != nil {
			return explain(err, "nftables", "nf_tables")
		}
	}
	defer k.closeIfIdle()
	return do()
}

func (k *Kernel) withInterfaces(do func(interfaces) error) error {
	return k.withSockets(func() error {
		host, err := k.cache.Get()
		if err != nil {
			return err
		}
		return do(host)
	})
}

// react handles an event of the kernel, unless the last drain has ended meanwhile.
func (k *Kernel) react(handle func(interfaces)) {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.sockets == nil {
		return
	}
	if host, err := k.cache.Get(); err == nil { // otherwise the next renewal catches up
		handle(host)
	}
}

// Sweep implements Network.
func (k *Kernel) Sweep() error {
	tables, _ := new(nftables.Conn).ListTables() // a host that cannot list tables has none of ours

	err := k.withInterfaces(func(host interfaces) error {
		keptVIPs, inUse := map[netip.Addr]bool{}, slices.Collect(maps.Keys(k.forwarding))
		inUse = slices.AppendSeq(inUse, maps.Keys(k.prepared))
		for name, drain := range k.keeping {
			maps.Copy(keptVIPs, addressesOf(drain.vips))
			inUse = append(inUse, arpTable(name), arrivalsTable(name))
		}

		err := k.removeCopies(host, func(a netip.Addr) bool { return !keptVIPs[a] })
		if err != nil {
			return err
		}

		for _, found := range tables {
			if t := (nft.Table{Family: found.Family, Name: found.Name}); strings.HasPrefix(t.Name, tablePrefix) && !slices.Contains(inUse, t) {
				err = errors.Join(err, t.Remove(k.netfilter))
			}
		}
		return err
	})
	if errors.Is(err, ErrUnsupported) {
		return nil
	}
	return err
}

// drainable omits the link-local IPv6 addresses, which are valid only on their own interface.
func drainable(vips []VIP) []VIP {
	return slices.DeleteFunc(slices.Clone(vips), func(vip VIP) bool { return vip.Address.Is6() && vip.Address.IsLinkLocalUnicast() })
}

func addressesOf(vips []VIP) map[netip.Addr]bool {
	addresses := map[netip.Addr]bool{}
	for _, vip := range vips {
		addresses[vip.Address] = true
	}
	return addresses
}
