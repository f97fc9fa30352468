package main

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
	"runtime"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

const (
	// pingInterval is also the precision of a gap.
	pingInterval = time.Millisecond
	// maxStall is how late the client itself may be. A run with more is repeated.
	maxStall = 3 * time.Millisecond

	icmpEcho      = 8
	icmpEchoReply = 0
)

// pinger is a client that pings a virtual address every millisecond. The director's kernel sends the replies, so the results
// exclude server scheduling.
type pinger struct {
	fd      int
	to      unix.SockaddrInet4
	done    atomic.Bool
	ended   sync.WaitGroup
	mu      sync.Mutex
	last    time.Time // arrival of the last reply
	gap     time.Duration
	stall   time.Duration
	replies int
}

func startPinger(h *lab.Host, target netip.Addr) (*pinger, error) {
	p := &pinger{to: unix.SockaddrInet4{Addr: target.As4()}}
	err := h.Do(func() (err error) {
		p.fd, err = bench.TimedSocket(unix.IPPROTO_ICMP)
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("open the client's socket: %w", err)
	}
	p.ended.Go(p.send)
	p.ended.Go(func() { bench.ReceiveTimed(p.fd, p.received) })
	return p, nil
}

// send sends requests at even intervals of the monotonic clock.
func (p *pinger) send() {
	runtime.LockOSThread() // never unlocked, so the real-time thread exits
	bench.UseRealtimePriority()
	echo := make([]byte, 16)
	var now unix.Timespec
	_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now)
	next := now.Nano()
	for sequence := uint16(0); !p.done.Load(); sequence++ {
		echo[0] = icmpEcho
		binary.BigEndian.PutUint16(echo[6:], sequence)
		binary.BigEndian.PutUint16(echo[2:], 0)
		binary.BigEndian.PutUint16(echo[2:], checksum(echo))
		_ = unix.Sendto(p.fd, echo, 0, &p.to) // failures are expected during an outage
		next += int64(pingInterval)
		bench.SleepUntil(next)
		_ = unix.ClockGettime(unix.CLOCK_MONOTONIC, &now)
		if late := time.Duration(now.Nano() - next); late > pingInterval {
			p.stalled(late)
			next = now.Nano()
		}
	}
}

func (p *pinger) stalled(late time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.stall = max(p.stall, late)
}

func (p *pinger) received(at time.Time, datagram []byte) {
	message := datagram[int(datagram[0]&0x0f)*4:]
	if [4]byte(datagram[12:]) != p.to.Addr || len(message) < 8 || message[0] != icmpEchoReply {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.last.IsZero() {
		p.gap = max(p.gap, at.Sub(p.last))
	}
	p.last = at
	p.replies++
}

// reset begins a new measurement. It keeps the time of the last reply, so that a gap that has begun counts.
func (p *pinger) reset() {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.gap, p.stall, p.replies = 0, 0, 0
}

// result returns the longest time without a reply since reset, and how late the client itself was.
func (p *pinger) result() (gap, stall time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.gap, p.stall
}

// waitForReplies waits for n more replies.
func (p *pinger) waitForReplies(ctx context.Context, n int) error {
	p.mu.Lock()
	until := p.replies + n
	p.mu.Unlock()
	for {
		p.mu.Lock()
		replied := p.replies >= until
		p.mu.Unlock()
		if replied {
			return nil
		}
		select {
		case <-time.After(2 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("wait for answers: %w", context.Cause(ctx))
		}
	}
}

func (p *pinger) close() error {
	p.done.Store(true)
	err := unix.Shutdown(p.fd, unix.SHUT_RDWR)
	if errors.Is(err, unix.ENOTCONN) {
		err = nil // a raw socket is never connected; Shutdown still wakes its reader
	}
	p.ended.Wait()
	return errors.Join(err, unix.Close(p.fd))
}

func checksum(b []byte) uint16 {
	var sum uint32
	for i := 0; i+1 < len(b); i += 2 {
		sum += uint32(binary.BigEndian.Uint16(b[i:]))
	}
	for sum > 0xffff {
		sum = sum>>16 + sum&0xffff
	}
	return ^uint16(sum)
}
