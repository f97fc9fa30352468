package neighbor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"
)

const (
	// senderLasts is how long an interface's addresses are reused while neighbors reply, and senderIsFresh how long otherwise.
	senderLasts   = time.Minute
	senderIsFresh = 250 * time.Millisecond
	// queuedReplies is how many hosts can reply for one address at the same moment.
	queuedReplies = 8
)

// Links are the host's interfaces.
type Links interface {
	// OwnAddresses returns an interface's addresses without the VIPs. It fails unless the interface uses Ethernet addresses.
	OwnAddresses(iface string) (index int, mac net.HardwareAddr, own []netip.Prefix, err error)
}

// Kernel is the Network of this host.
//
// A socket is opened on first use and stays open until Close, because closing one takes milliseconds. mu guards the fields
// below it. A query may read arp without it, because arp is set only once.
type Kernel struct {
	// Budget is that of all ARP packets of this agent.
	Budget *Budget

	links  Links
	routes routerCache
	table  table
	ports  ports

	mu       sync.Mutex
	closed   bool
	arp      *arpSocket
	ndp      *ndpSocket
	senders  map[string]sender
	waiting  map[netip.Addr][]chan received
	observer func(Reply)
}

// NewKernel returns a Kernel that has opened nothing yet.
func NewKernel(links Links) *Kernel {
	k := &Kernel{
		links:   links,
		senders: map[string]sender{},
		waiting: map[netip.Addr][]chan received{},
	}
	k.Budget = NewBudget(k.ports.of)
	return k
}

// Solicit implements Network.
func (k *Kernel) Solicit(ctx context.Context, iface string, address netip.Addr, accept func(net.HardwareAddr) bool) (bool, error) {
	address = address.WithZone("")
	replies := make(chan received, queuedReplies)
	if err := k.subscribe(address, replies); err != nil {
		return false, err
	}
	defer k.unsubscribe(address, replies)

	began := time.Now()
	index, err := k.request(iface, address, senderLasts)
	if err != nil {
		// The interface may have been replaced.
		index, err = k.request(iface, address, 0)
	}

	for err == nil {
		select {
		case <-ctx.Done():
			// The request may have had a MAC or IP address that the interface no longer has.
			_, _ = k.senderOn(iface, senderIsFresh) // the next request reports an error
			return false, nil

		case r := <-replies:
			rejected := accept != nil && !accept(r.MAC)
			if r.index != index || rejected {
				continue
			}
			if !r.unfiltered {
				return true, nil
			}

			switch k.table.fateOf(r, began) {
			case passed:
				return true, nil
			case unrecorded:
				index, err = k.request(iface, address, senderLasts)
				k.Budget.Spend(iface, Cost(address))
			}
		}
	}
	return false, fmt.Errorf("solicit %s on %s: %w", address, iface, err)
}

// request sends a query from this host's own address.
func (k *Kernel) request(iface string, target netip.Addr, maxAge time.Duration) (index int, err error) {
	return k.query(iface, target, maxAge, sourcesFor)
}

// sourceRule selects the sources of a query among an interface's addresses.
type sourceRule func(target netip.Addr, own []netip.Prefix) []netip.Addr

// query sends one query, with what was read about the interface within maxAge.
func (k *Kernel) query(iface string, target netip.Addr, maxAge time.Duration, sourcesOf sourceRule) (index int, err error) {
	from, err := k.senderOn(iface, maxAge)
	if err != nil {
		return 0, err
	}

	sources := sourcesOf(target, from.own)
	if len(sources) == 0 {
		return 0, errors.New("the interface has no link-local address of its own")
	}

	protocol := ProtocolOf(target)
	for _, source := range sources {
		to, packet, err := protocol.Request(from.mac, source, target)
		if err != nil {
			return 0, err
		}
		if err := k.arp.send(from.index, protocol.EtherType(), to, packet); err != nil {
			return 0, err
		}
	}

	k.Budget.Spend(iface, len(sources)-1) // the caller knows of only one
	return from.index, nil
}

// sourcesFor returns the addresses to send a query from.
func sourcesFor(target netip.Addr, own []netip.Prefix) []netip.Addr {
	// A request from the target itself would be an announcement.
	own = slices.DeleteFunc(slices.Clone(own), func(p netip.Prefix) bool {
		return p.Addr() == target || p.Addr().Is4() != target.Is4()
	})

	if target.Is6() {
		// The kernel lists the oldest address last.
		for _, p := range slices.Backward(own) {
			if p.Addr().IsLinkLocalUnicast() {
				return []netip.Addr{p.Addr()}
			}
		}
		return nil
	}

	if i := slices.IndexFunc(own, func(p netip.Prefix) bool { return p.Contains(target) }); i >= 0 {
		return []netip.Addr{own[i].Addr()}
	}

	// Some hosts ignore probes, and others ignore a source from another subnet.
	sources := []netip.Addr{netip.IPv4Unspecified()}
	if len(own) > 0 {
		sources = append(sources, own[0].Addr())
	}
	return sources
}

// sender is an interface as it was read at one time.
type sender struct {
	index int
	mac   net.HardwareAddr
	own   []netip.Prefix
	read  time.Time
}

func (k *Kernel) senderOn(iface string, maxAge time.Duration) (s sender, err error) {
	k.mu.Lock()
	s = k.senders[iface]
	k.mu.Unlock()
	if time.Since(s.read) < maxAge {
		return s, nil
	}

	s.read = time.Now()
	s.index, s.mac, s.own, err = k.links.OwnAddresses(iface)

	k.mu.Lock()
	defer k.mu.Unlock()
	if err != nil {
		delete(k.senders, iface)
		return sender{}, err
	}
	k.senders[iface] = s
	return s, nil
}

// subscribe opens the sockets that an address needs, and passes its replies to a channel.
func (k *Kernel) subscribe(address netip.Addr, replies chan received) error {
	k.mu.Lock()
	defer k.mu.Unlock()

	if err := k.open(address); err != nil {
		return err
	}
	k.waiting[address] = append(k.waiting[address], replies)
	return nil
}

// open opens the sockets that an address needs. The caller holds mu.
func (k *Kernel) open(address netip.Addr) (err error) {
	if k.closed {
		return net.ErrClosed
	}
	if k.arp == nil {
		if k.arp, err = openARP(); err != nil {
			return err
		}
		go k.arp.read(k.deliver)
	}
	if k.ndp == nil && address.Is6() {
		if k.ndp, err = openNDP(); err != nil {
			return err
		}
		go k.ndp.read(k.deliver)
	}
	return nil
}

func (k *Kernel) unsubscribe(address netip.Addr, replies chan received) {
	k.mu.Lock()
	defer k.mu.Unlock()

	k.waiting[address] = slices.DeleteFunc(k.waiting[address], func(c chan received) bool { return c == replies })
	if len(k.waiting[address]) == 0 {
		delete(k.waiting, address)
	}
}

func (k *Kernel) deliver(r received) {
	k.mu.Lock()
	defer k.mu.Unlock()

	if k.observer != nil && r.isFromOwner() {
		k.observer(r.Reply)
	}

	// An announcement does not show that its sender receives anything.
	if r.announced {
		return
	}
	for _, replies := range k.waiting[r.Address] {
		select {
		case replies <- r:
		default: // the first replies are enough
		}
	}
}

// Close closes the sockets. Later queries fail.
func (k *Kernel) Close() (err error) {
	k.mu.Lock()
	k.closed = true
	k.mu.Unlock()

	k.routes.close()
	k.table.close()
	k.ports.close()

	// Closing waits for the readers, which take the lock.
	if k.arp != nil {
		err = k.arp.Close()
	}
	if k.ndp != nil {
		err = errors.Join(err, k.ndp.Close())
	}
	return err
}
