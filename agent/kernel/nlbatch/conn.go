// Package nlbatch sends many netlink messages in one system call and matches the replies to them. It knows the
// netlink header, but no protocol or family.
package nlbatch

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/vishvananda/netlink/nl"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

const (
	// queueBytes has room for an error reply to every message of a batch.
	queueBytes = 4 << 20
	// datagramBytes exceeds the 32 KB that the kernel puts into one datagram (netlink_recvmsg).
	datagramBytes = 64 << 10
)

// ErrTimeout means that a reply did not arrive. The kernel may or may not have carried out the request.
var ErrTimeout = errors.New("the kernel did not respond in time")

// Conn is a netlink socket. It is not safe for concurrent use.
//
// Only errors that the kernel reported in a reply match syscall.Errno. Failures of the socket itself do not.
type Conn struct {
	socket        *nl.NetlinkSocket
	timeout       time.Duration
	socketTimeout time.Duration // the current SO_RCVTIMEO
	request       Request
	receiver      *rawsys.Receiver
}

// Open opens a socket in a network namespace; netns.None() is that of the calling thread. timeout limits each
// exchange.
func Open(namespace netns.NsHandle, protocol int, timeout time.Duration) (*Conn, error) {
	s, err := nl.GetNetlinkSocketAt(namespace, netns.None(), protocol)
	if err != nil {
		return nil, fmt.Errorf("open a netlink socket: %w", err)
	}
	if err := unix.SetNonblock(s.GetFd(), false); err != nil {
		s.Close()
		return nil, fmt.Errorf("prepare a netlink socket: %w", err)
	}

	// Both options only make room for more error replies. Exceeding net.core.rmem_max needs CAP_NET_ADMIN.
	if s.SetReceiveBufferSize(queueBytes, true) != nil {
		_ = s.SetReceiveBufferSize(queueBytes, false)
	}
	_ = unix.SetsockoptInt(s.GetFd(), unix.SOL_NETLINK, unix.NETLINK_CAP_ACK, 1)

	// Two datagrams are enough to get the last part of a dump together with its end marker.
	return &Conn{socket: s, timeout: timeout, request: Request{first: 1}, receiver: rawsys.NewReceiver(2, datagramBytes)}, nil
}

// Close closes the socket.
func (c *Conn) Close() { c.socket.Close() }

// FD returns the socket's descriptor, which the Conn continues to own.
func (c *Conn) FD() int { return c.socket.GetFd() }

// NewRequest returns an empty request with fresh sequence numbers. It reuses the memory of the previous request.
func (c *Conn) NewRequest() *Request {
	r := &c.request
	*r = Request{first: r.first + uint32(r.count), bytes: r.bytes[:0]}
	return r
}

// Batch sends messages that return no data, and returns the result of each. It requests one acknowledgment, for the
// last message; the kernel reports failures of the others unasked. If err is not nil, a nil result means "unknown".
func (c *Conn) Batch(ctx context.Context, r *Request) (results []error, err error) {
	return c.BatchInto(ctx, r, nil)
}

// BatchInto is like Batch, and stores the results in buffer if they fit.
func (c *Conn) BatchInto(ctx context.Context, r *Request, buffer []error) (results []error, err error) {
	if r.count == 0 {
		return nil, nil
	}

	r.acknowledgeLast()
	results = slices.Grow(buffer[:0], r.count)[:r.count]
	clear(results)
	err = c.Exchange(ctx, r, func(reply Reply) (bool, error) {
		results[reply.Index] = reply.Err()
		return reply.Index == r.count-1, nil
	})
	return results, err
}

// Exchange sends a request and passes the replies to handle until it reports the last one. It returns handle's first
// error, or ErrTimeout after the timeout or the context's deadline.
func (c *Conn) Exchange(ctx context.Context, r *Request, handle Handler) error {
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}

	end := time.Now().Add(c.timeout)
	if deadline, ok := ctx.Deadline(); ok && deadline.Before(end) {
		end = deadline
	}

	if _, err := unix.Write(c.FD(), r.bytes); err != nil {
		return &socketError{"send to the kernel", err}
	}

	var first error
	for part := 0; ; {
		datagrams, err := c.receive(end)
		if err != nil {
			return err
		}

		for _, b := range datagrams {
			// Keep reading after an error: the kernel rejects a new dump while one is unfinished.
			last, err := r.split(b, part, handle)
			if first == nil {
				first = err
			}
			if last {
				return first
			}
			part++
		}

		if time.Now().After(end) {
			return ErrTimeout
		}
	}
}

// receive waits for datagrams until end. It returns none if it timed out or was interrupted.
func (c *Conn) receive(end time.Time) ([][]byte, error) {
	wait := c.timeout // unless much less time is left, which saves a system call per exchange
	if left := time.Until(end); left < c.timeout-time.Second {
		wait = max(left, time.Microsecond) // 0 would wait forever
	}
	if wait != c.socketTimeout {
		limit := unix.NsecToTimeval(wait.Nanoseconds())
		if err := unix.SetsockoptTimeval(c.FD(), unix.SOL_SOCKET, unix.SO_RCVTIMEO, &limit); err != nil {
			return nil, &socketError{"set the netlink timeout", err}
		}
		c.socketTimeout = wait
	}

	datagrams, err := c.receiver.Receive(c.FD())
	if err != nil && !errors.Is(err, unix.EINTR) && !errors.Is(err, unix.EAGAIN) {
		return nil, &socketError{"receive from the kernel", err}
	}
	return datagrams, nil
}

// socketError has no Unwrap method, so that its errno is not mistaken for a reply.
type socketError struct {
	operation string
	err       error
}

func (e *socketError) Error() string { return e.operation + ": " + e.err.Error() }
