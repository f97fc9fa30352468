package socket

import (
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Memory is a network inside the process. Connections of the same family to interfaces of the same name receive
// one another's adverts. It needs no privileges.
type Memory struct {
	mu       sync.Mutex
	conns    map[segment][]*memoryConn // the slices are replaced, never modified
	delivery Delivery
}

// Delivery decides whether and when a packet from one host reaches another.
type Delivery func(from, to, iface string, destination netip.Addr) (delay time.Duration, deliver bool)

// segment identifies the connections that receive from one another.
type segment struct {
	iface         string
	family        spec.Family
	announcements bool
}

// NewMemory returns an empty network that delivers everything immediately.
func NewMemory() *Memory {
	return &Memory{conns: map[segment][]*memoryConn{}}
}

// SetDelivery applies d to all later packets.
func (n *Memory) SetDelivery(d Delivery) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.delivery = d
}

// Open connects a host to the interface. notify is called when a datagram waits, and must not block.
func (n *Memory) Open(host, iface string, family spec.Family, notify func()) Conn {
	return n.open(host, segment{iface: iface, family: family}, notify)
}

func (n *Memory) open(host string, on segment, notify func()) *memoryConn {
	c := &memoryConn{network: n, host: host, on: on, notify: notify, fd: -1}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conns[on] = append(slices.Clip(n.conns[on]), c)
	return c
}

// send offers data to the connections on a segment. A named host does not receive its own packets.
func (n *Memory) send(from *memoryConn, destination netip.Addr, data []byte) {
	n.mu.Lock()
	conns, delivery := n.conns[from.on], n.delivery
	n.mu.Unlock()

	for _, to := range conns {
		sameHost := from.host != "" && to.host == from.host
		if to == from || sameHost {
			continue
		}

		delay, deliver := time.Duration(0), true
		if delivery != nil {
			delay, deliver = delivery(from.host, to.host, from.on.iface, destination)
		}
		if deliver {
			to.enqueue(data, delay)
		}
	}
}

// memoryQueueLength is how many datagrams a connection holds. Further ones are dropped, as by a full socket buffer.
const memoryQueueLength = 1024

type queuedDatagram struct {
	data    []byte
	arrival time.Time
}

type memoryConn struct {
	network *Memory
	host    string
	on      segment
	notify  func()

	mu     sync.Mutex
	queue  []queuedDatagram // in order of arrival
	fd     int              // an eventfd once FD was called, or -1
	spare  []byte           // the buffer of the last datagram read, for reuse
	closed bool
}

func (c *memoryConn) enqueue(data []byte, delay time.Duration) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.closed || len(c.queue) == memoryQueueLength {
		return
	}

	arrival := time.Now().Add(delay)
	i := len(c.queue)
	for i > 0 && c.queue[i-1].arrival.After(arrival) {
		i--
	}
	queued := queuedDatagram{data: append(c.spare[:0], data...), arrival: arrival}
	c.spare = nil
	c.queue = slices.Insert(c.queue, i, queued)

	if delay <= 0 {
		c.updateReadiness()
		return
	}
	time.AfterFunc(delay, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.updateReadiness()
	})
}

func (c *memoryConn) readable() bool {
	return len(c.queue) > 0 && !c.queue[0].arrival.After(time.Now())
}

// updateReadiness signals to readers whether a datagram is queued. The caller holds mu.
func (c *memoryConn) updateReadiness() {
	update := unix.Read
	if c.readable() {
		c.notify()
		update = unix.Write
	}
	if c.fd >= 0 {
		_, _ = update(c.fd, []byte{1, 0, 0, 0, 0, 0, 0, 0}) // EAGAIN: it is in that state already
	}
}

// FD creates the descriptor on demand, so a reader that relies on notify causes no system calls.
func (c *memoryConn) FD() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.fd < 0 && !c.closed {
		c.fd, _ = unix.Eventfd(0, unix.EFD_NONBLOCK|unix.EFD_CLOEXEC) // on failure -1, and the next call tries again
		c.updateReadiness()
	}
	return c.fd
}

func (c *memoryConn) Receive(buf []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()

	if c.closed {
		return 0, os.ErrClosed
	}
	if !c.readable() {
		return 0, nil
	}

	n := copy(buf, c.queue[0].data)
	c.spare = c.queue[0].data
	c.queue = slices.Delete(c.queue, 0, 1)
	c.updateReadiness()
	return n, nil
}

func (c *memoryConn) Send(datagram []byte) error {
	// A truncated datagram has no destination, and is left to the receiver's checks.
	var destination netip.Addr
	hasIPv4Header := len(datagram) >= packet.IPv4HeaderLen && datagram[0]>>4 == 4
	if hasIPv4Header || len(datagram) >= packet.IPv6HeaderLen {
		destination = packet.DestinationOf(datagram)
	}

	c.network.send(c, destination, datagram)
	return nil
}

func (c *memoryConn) Close() error {
	n := c.network
	n.mu.Lock()
	n.conns[c.on] = slices.DeleteFunc(slices.Clone(n.conns[c.on]), func(o *memoryConn) bool { return o == c })
	n.mu.Unlock()

	c.mu.Lock()
	defer c.mu.Unlock()

	fd := c.fd
	c.closed = true
	c.queue = nil
	c.fd = -1
	c.notify()

	if fd < 0 {
		return nil
	}
	return unix.Close(fd)
}
