package main

import (
	"bufio"
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"os"
	"sync"
	"syscall"
	"time"
)

// fate is what becomes of a connection that is open during a move.
type fate int

const (
	completed fate = iota
	wasReset
	hung
	failedOtherwise
)

const (
	// connectionsOfEachKind is the number of busy connections in each move, and of those that wait for a response.
	connectionsOfEachKind = 25
	// slowResponse is how long the proxy takes to respond to /slow. It outlasts a move.
	slowResponse = 10 * time.Second
	// hangTimeout is how long a client waits for a response or a reset.
	hangTimeout = slowResponse + 5*time.Second
	// busyPace is the time between the requests of a busy connection.
	busyPace = 200 * time.Millisecond
)

// moveWithConnections starts or undoes a failover while connections are open.
func moveWithConnections(to int) step {
	return withConnections(to, func(ctx context.Context, s *site) error {
		return s.closely(ctx, func() error { return s.program.setFailover(ctx, s.nodes[d1], to != d1) })
	})
}

// withConnections records the fates of connections that are open during a step, which must move the VIP to a director.
func withConnections(to int, move step) step {
	return func(ctx context.Context, s *site) error {
		fates := make([]fate, 2*connectionsOfEachKind)
		began := time.Now()

		var clients sync.WaitGroup
		defer clients.Wait()
		for i := range fates {
			conn, err := s.connect(ctx)
			if err != nil {
				return err
			}

			path := "/"
			if i >= connectionsOfEachKind {
				path = "/slow"
			}
			clients.Go(func() { fates[i] = fateOf(requestUntil(conn, path, began.Add(slowResponse-interval))) })
		}

		// The step may last as long as the connections do.
		done := make(chan error, 1)
		go func() { done <- errors.Join(sleep(ctx, interval), move(ctx, s)) }()
		err := s.awaitServer(ctx, to)
		movedAfter := time.Since(began)

		if err := errors.Join(err, <-done); err != nil {
			return err
		}
		if movedAfter > slowResponse-2*interval {
			return errors.New("the VIP moved too late to affect the open connections")
		}

		clients.Wait()
		s.fates = append(s.fates, fates...)
		return nil
	}
}

func (s *site) connect(ctx context.Context) (conn net.Conn, err error) {
	err = s.client.Do(func() error {
		// A keepalive probe would provoke a reset, and most clients send none.
		dialer := net.Dialer{Timeout: patience, KeepAlive: -1}
		conn, err = dialer.DialContext(ctx, "tcp", vip+":80")
		return err
	})
	return conn, err
}

// requestUntil repeats a request on one connection, and then closes it.
func requestUntil(conn net.Conn, path string, end time.Time) error {
	defer func() { _ = conn.Close() }()

	for responses := bufio.NewReader(conn); time.Now().Before(end); time.Sleep(busyPace) {
		_, err := io.WriteString(conn, "GET "+path+" HTTP/1.1\r\nHost: vip\r\n\r\n")
		if err := errors.Join(err, conn.SetDeadline(time.Now().Add(hangTimeout))); err != nil {
			return err
		}

		response, err := http.ReadResponse(responses, nil)
		if err != nil {
			return err
		}
		if err := response.Body.Close(); err != nil {
			return err
		}
	}
	return nil
}

func fateOf(err error) fate {
	switch {
	case err == nil:
		return completed
	case errors.Is(err, syscall.ECONNRESET):
		return wasReset
	case errors.Is(err, os.ErrDeadlineExceeded):
		return hung
	default:
		return failedOtherwise
	}
}
