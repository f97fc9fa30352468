package main

import (
	"context"
	"errors"
	"net/url"
	"syscall"
	"time"
)

// step changes a site. It returns an error unless the change has taken effect.
type step func(context.Context, *site) error

func pause(d time.Duration) step {
	return func(ctx context.Context, _ *site) error { return sleep(ctx, d) }
}

func crash(director int) step {
	return func(ctx context.Context, s *site) error {
		return s.closely(ctx, func() error { return s.service.crash(s.nodes[director]) })
	}
}

// hang suspends a server. The kernel still accepts its connections.
func hang(director int) step {
	return func(_ context.Context, s *site) error {
		return s.nodes[director].server.Process.Signal(syscall.SIGSTOP)
	}
}

// failOver starts a planned failover from d1.
func failOver(ctx context.Context, s *site) error {
	return s.program.setFailover(ctx, s.nodes[d1], true)
}

func startD1(ctx context.Context, s *site) error { return s.service.start(ctx, s.nodes[d1]) }

func awaitServer(director int) step {
	return func(ctx context.Context, s *site) error { return s.awaitServer(ctx, director) }
}

// drop makes the switch drop the packets that match any of the nftables expressions, and waits for the first one.
func drop(matches ...string) step {
	return func(ctx context.Context, s *site) error {
		if err := s.filter(ctx, matches...); err != nil {
			return err
		}
		return s.awaitDrop(ctx)
	}
}

// blockAPI keeps the directors from reading each other.
func blockAPI(ctx context.Context, s *site) error {
	api, err := url.Parse(s.nodes[d2].Endpoint)
	if err != nil {
		return err
	}
	if err := s.filter(ctx, "tcp dport "+api.Port(), "tcp sport "+api.Port()); err != nil {
		return err
	}

	// keepalived has no API, and idle agents rarely use theirs, so the control needs a packet of its own.
	attempt, cancel := context.WithTimeout(ctx, interval)
	defer cancel()
	if conn, err := s.nodes[d1].Host.DialContext(attempt, "tcp", api.Host); err == nil {
		return errors.Join(errors.New("d1 still reaches the API of d2"), conn.Close())
	}
	return s.awaitDrop(ctx)
}

func stopDropping(ctx context.Context, s *site) error {
	_, err := s.nft(ctx, "delete table bridge faults")
	return err
}

// shutDown stops d1's VRRP daemon in an orderly way, and then turns the host off.
func shutDown(ctx context.Context, s *site) error {
	if err := s.closely(ctx, func() error { return s.program.shutDown(ctx, s, s.nodes[d1]) }); err != nil {
		return err
	}
	return powerOff(ctx, s)
}

// powerOff silences d1. The cable goes first, so that no exiting program can notify its peers.
func powerOff(_ context.Context, s *site) error {
	n := s.nodes[d1]
	n.power.Lock()
	defer n.power.Unlock()

	n.off = true
	return errors.Join(n.Host.Cut(), n.Kill(), s.service.crash(n))
}

// powerOn boots d1 with a new network stack and its stored configuration.
func powerOn(ctx context.Context, s *site) error {
	n := s.nodes[d1]
	n.power.Lock()
	err := n.Host.Reboot()
	n.off = false
	n.power.Unlock()
	if err != nil {
		return err
	}

	return errors.Join(s.boot(ctx, n), s.program.start(ctx, s, n))
}
