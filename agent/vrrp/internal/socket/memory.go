package socket

import (
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Memory is a network inside the process. Connections of the same family to interfaces of the same name receive
// one another's adverts. It needs no privileges.
type Memory struct {
	mu    sync.Mutex
	conns map[segment][]*memoryConn
}

// segment identifies the connections that receive from one another.
type segment struct {
	iface  string
	family spec.Family
}

// NewMemory returns an empty network.
func NewMemory() *Memory {
	return &Memory{conns: map[segment][]*memoryConn{}}
}

// Open returns a new connection to the interface.
func (n *Memory) Open(iface string, family spec.Family) (Conn, error) {
	// A socket pair, because the engine polls file descriptors.
	pair, err := unix.Socketpair(unix.AF_UNIX, unix.SOCK_SEQPACKET|unix.SOCK_NONBLOCK|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, fmt.Errorf("open a memory socket for VRRP on %s: %w", iface, err)
	}
	c := &memoryConn{network: n, on: segment{iface, family}, outlet: pair[0], inlet: pair[1]}
	n.mu.Lock()
	defer n.mu.Unlock()
	n.conns[c.on] = append(n.conns[c.on], c)
	return c, nil
}

type memoryConn struct {
	network       *Memory
	on            segment
	outlet, inlet int
}

func (c *memoryConn) FD() int { return c.outlet }

func (c *memoryConn) Receive(buf []byte) (int, error) {
	n, err := unix.Read(c.outlet, buf)
	return readResult(n, err)
}

// Send drops the datagram for receivers whose buffer is full, as a network does.
func (c *memoryConn) Send(datagram []byte) error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	for _, other := range c.network.conns[c.on] {
		if other == c {
			continue
		}
		if _, err := unix.Write(other.inlet, datagram); err != nil && err != unix.EAGAIN {
			return fmt.Errorf("send on memory interface %s: %w", c.on.iface, err)
		}
	}
	return nil
}

func (c *memoryConn) Close() error {
	c.network.mu.Lock()
	defer c.network.mu.Unlock()
	c.network.conns[c.on] = slices.DeleteFunc(c.network.conns[c.on], func(o *memoryConn) bool { return o == c })
	if err := unix.Close(c.inlet); err != nil {
		return err
	}
	return unix.Close(c.outlet)
}
