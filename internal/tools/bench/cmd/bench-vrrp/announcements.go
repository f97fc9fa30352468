package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"time"

	"golang.org/x/net/bpf"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// announcementTime is how long both programs are given to finish their gratuitous ARP. The agent sends its last round 32 s after
// a takeover (lastRepetition in agent/vrrp), and keepalived after 5 s. That also keeps the backup's startup out of the cost. A
// control counts what is still sent afterward, so a longer schedule cannot distort a comparison unnoticed.
const announcementTime = 34 * time.Second

// settle waits for the steady state. Call it at the end of the setup, whose later steps may start the announcements again.
// Those that are counted next are the ones after it.
func (p *pair) settle(ctx context.Context) error {
	if err := sleep(ctx, announcementTime); err != nil {
		return err
	}

	seen, err := p.announcements.take()
	if err == nil && seen == 0 {
		return fmt.Errorf("the client has seen no gratuitous ARP of %s, so the control would prove nothing", p.name)
	}
	return err
}

// announcementCounter counts the gratuitous ARP packets that a host receives. The kernel does that, so they are never read.
type announcementCounter struct{ fd int }

func countAnnouncements(h *lab.Host) (*announcementCounter, error) {
	// An announcement has the same address as its sender and its target.
	const senderAt, targetAt = 14, 24
	filter, err := bpf.Assemble([]bpf.Instruction{
		bpf.LoadAbsolute{Off: senderAt, Size: 4},
		bpf.TAX{},
		bpf.LoadAbsolute{Off: targetAt, Size: 4},
		bpf.JumpIfX{Cond: bpf.JumpEqual, SkipFalse: 1},
		bpf.RetConstant{Val: 1},
		bpf.RetConstant{},
	})
	if err != nil {
		return nil, err
	}
	program := make([]unix.SockFilter, len(filter))
	for i, f := range filter {
		program[i] = unix.SockFilter{Code: f.Op, Jt: f.Jt, Jf: f.Jf, K: f.K}
	}

	c := &announcementCounter{}
	err = h.Do(func() (err error) {
		// With protocol 0, nothing arrives before the filter is attached.
		c.fd, err = unix.Socket(unix.AF_PACKET, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("count announcements: %w", err)
	}

	arp := binary.NativeEndian.Uint16(binary.BigEndian.AppendUint16(nil, unix.ETH_P_ARP))
	err = errors.Join(
		unix.SetsockoptSockFprog(c.fd, unix.SOL_SOCKET, unix.SO_ATTACH_FILTER, &unix.SockFprog{Len: uint16(len(program)), Filter: &program[0]}),
		unix.Bind(c.fd, &unix.SockaddrLinklayer{Protocol: arp}))
	if err != nil {
		return nil, errors.Join(fmt.Errorf("count announcements: %w", err), c.close())
	}
	return c, nil
}

// take returns the number since the last call. It includes the packets for which the socket had no room.
func (c *announcementCounter) take() (int, error) {
	stats, err := unix.GetsockoptTpacketStats(c.fd, unix.SOL_PACKET, unix.PACKET_STATISTICS)
	if err != nil {
		return 0, fmt.Errorf("count announcements: %w", err)
	}
	return int(stats.Packets), nil
}

func (c *announcementCounter) close() error { return unix.Close(c.fd) }
