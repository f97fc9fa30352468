package traffic

import (
	"context"
	"fmt"
	"io"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// echoTimeout covers several retransmissions, so that a slow host causes no failure.
const echoTimeout = 20 * time.Second

// Echo sends a byte to an echo server and waits for it to return.
func Echo(conn net.Conn) error {
	_ = conn.SetDeadline(time.Now().Add(echoTimeout))
	if _, err := io.WriteString(conn, "?"); err != nil {
		return err
	}
	_, err := conn.Read(make([]byte, 1))
	return err
}

// OpenIdle opens n connections to each service. They send nothing after their handshake, not even keepalives.
func OpenIdle(ctx context.Context, h *lab.Host, services []netip.AddrPort, n int) (all []net.Conn, err error) {
	dialer := net.Dialer{KeepAlive: -1}
	err = h.Do(func() error {
		for _, at := range services {
			for range n {
				conn, err := dialer.DialContext(ctx, "tcp", at.String())
				if err != nil {
					return err
				}
				all = append(all, conn)
			}
		}
		return nil
	})
	return all, err
}

// Churn opens short connections to echo servers at a steady rate. Unlike a Probe, it waits out retransmissions, so it
// counts only connections that break.
type Churn struct {
	stop    context.CancelFunc
	running sync.WaitGroup

	mu       sync.Mutex
	opened   int
	failures []error
}

// StartChurn connects to the services in turn, one connection per interval.
func StartChurn(ctx context.Context, h *lab.Host, services []netip.AddrPort, interval time.Duration) *Churn {
	ticking, stop := context.WithCancel(ctx)
	c := &Churn{stop: stop}
	c.running.Go(func() {
		tick := time.NewTicker(interval)
		defer tick.Stop()
		for n := 0; ; n++ {
			select {
			case <-ticking.Done():
				return
			case <-tick.C:
				c.running.Go(func() { c.request(ctx, h, services[n%len(services)]) })
			}
		}
	})
	return c
}

func (c *Churn) request(ctx context.Context, h *lab.Host, to netip.AddrPort) {
	ctx, cancel := context.WithTimeout(ctx, echoTimeout)
	defer cancel()
	began := time.Now()
	conn, err := h.DialContext(ctx, "tcp", to.String())
	if err == nil {
		err = Echo(conn)
		_ = conn.Close()
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.opened++; err != nil {
		c.failures = append(c.failures, fmt.Errorf("%s: %w", began.Format("15:04:05.000"), err))
	}
}

// Stop waits for the open connections, and returns how many there were in all, and the errors.
func (c *Churn) Stop() (opened int, failures []error) {
	c.stop()
	c.running.Wait()
	return c.opened, c.failures
}
