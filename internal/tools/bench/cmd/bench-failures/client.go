package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"time"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"
)

const (
	// relaxedPace is the usual time between requests. Many clients at full pace would overload a small host.
	relaxedPace = 50 * time.Millisecond
	// pace is the time between requests during an outage, and just before an expected one.
	pace = 10 * time.Millisecond
	// responseTimeout limits a request.
	responseTimeout = time.Second
	// holderPace is the time between two looks at the directors' addresses.
	holderPace = 100 * time.Millisecond
)

// session sends requests to a service, from the network namespace of the calling thread.
type session interface {
	// request returns the name of the director that responded.
	request(ctx context.Context) (string, error)
	close()
}

// dial gives up after one pace, so that a lost SYN does not hide the end of an outage. The kernel keeps that time,
// because the timeout of a net.Dialer also expires while a connected client waits for a CPU.
func dial(address string, port int) (net.Conn, error) {
	fd, err := unix.Socket(unix.AF_INET, unix.SOCK_STREAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		return nil, err
	}
	socket := os.NewFile(uintptr(fd), address)
	defer func() { _ = socket.Close() }()

	timeout := unix.NsecToTimeval(pace.Nanoseconds())
	if err := unix.SetsockoptTimeval(fd, unix.SOL_SOCKET, unix.SO_SNDTIMEO, &timeout); err != nil {
		return nil, err
	}
	if err := unix.Connect(fd, &unix.SockaddrInet4{Addr: netip.MustParseAddr(address).As4(), Port: port}); err != nil {
		return nil, err
	}
	return net.FileConn(socket)
}

// closely makes a change while the client runs at full pace, so that the start of a brief outage is known precisely.
func (s *site) closely(ctx context.Context, change func() error) error {
	s.expectsOutage.Store(true)
	defer s.expectsOutage.Store(false)

	return errors.Join(sleep(ctx, relaxedPace), change(), sleep(ctx, relaxedPace))
}

// observe sends requests to the VIP and watches its holders until stop is called.
func (s *site) observe(ctx context.Context) (stop func() (history, error)) {
	running, cancel := context.WithCancel(ctx)
	h := history{began: time.Now()}

	var group errgroup.Group
	group.Go(func() error {
		return s.client.Do(func() error {
			client := s.service.session(vip)
			defer client.close()

			for running.Err() == nil {
				sent := time.Now()
				server, _ := client.request(ctx) // a failure is a result
				h.results = append(h.results, result{time.Now(), server})

				next := sent.Add(relaxedPace)
				if server == "" || s.expectsOutage.Load() {
					next = sent.Add(pace)
				}
				time.Sleep(time.Until(next))
			}
			return nil
		})
	})
	group.Go(func() error {
		for running.Err() == nil {
			asleep := time.Now()
			time.Sleep(holderPace)
			h.stall = max(h.stall, time.Since(asleep)-holderPace)

			holders, err := s.holders()
			if err != nil {
				return err
			}
			if len(holders) > 1 {
				h.bothHeld += time.Since(asleep)
			}
		}
		return nil
	})

	return func() (history, error) {
		cancel()
		err := group.Wait()
		h.ended = time.Now()
		return h, err
	}
}

// awaitServer waits until a director responds to the client on the VIP.
func (s *site) awaitServer(ctx context.Context, director int) error {
	return s.client.Do(func() error {
		client := s.service.session(vip)
		defer client.close()

		return await(ctx, func() error {
			if server, err := client.request(ctx); server != nodeName(director) {
				return errors.Join(fmt.Errorf("%s does not serve the client", nodeName(director)), err)
			}
			return nil
		})
	})
}
