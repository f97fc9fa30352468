package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

// wire records the adverts on the network as the client sees them. It measures every program in the same way.
type wire struct {
	fd    int
	ended chan struct{}

	mu sync.Mutex
	// senders are the senders of the last advert of each virtual router.
	senders map[byte]netip.Addr
	// transitions counts how often an advert came from another router than the one before.
	transitions int
	// lastTransition is the time of the last transition of any virtual router.
	lastTransition time.Time
	// lastReceived is the time of the preferred director's last advert for each virtual router. silence is the longest
	// time between two of them for any one virtual router, since resetSilence.
	lastReceived map[byte]time.Time
	silence      time.Duration
	waiting      map[chan advert]func(advert) bool
}

// advert is a received advert.
type advert struct {
	at       time.Time
	vrid     byte
	priority byte
	source   netip.Addr
}

const vrrpProtocol = 112

// watch records the adverts that the host receives until close.
func watch(h *lab.Host) (*wire, error) {
	w := &wire{ended: make(chan struct{}), senders: map[byte]netip.Addr{}, lastReceived: map[byte]time.Time{},
		lastTransition: time.Now(), waiting: map[chan advert]func(advert) bool{}}
	err := h.Do(func() (err error) {
		if w.fd, err = bench.TimedSocket(vrrpProtocol); err != nil {
			return err
		}
		eth0, err := net.InterfaceByName("eth0")
		if err != nil {
			return err
		}
		group := &unix.IPMreqn{Multiaddr: [4]byte{224, 0, 0, 18}, Ifindex: int32(eth0.Index)}
		return errors.Join(bench.AcceptOnly(w.fd, bench.Address1(), bench.Address2()),
			unix.SetsockoptIPMreqn(w.fd, unix.IPPROTO_IP, unix.IP_ADD_MEMBERSHIP, group),
			unix.SetsockoptInt(w.fd, unix.SOL_SOCKET, unix.SO_RCVBUFFORCE, 8<<20))
	})
	if err != nil {
		return nil, fmt.Errorf("watch adverts: %w", err)
	}
	go w.run()
	return w, nil
}

func (w *wire) run() {
	defer close(w.ended)
	bench.ReceiveTimed(w.fd, func(at time.Time, datagram []byte) {
		message := datagram[int(datagram[0]&0x0f)*4:]
		if len(message) < 8 {
			return
		}
		w.record(advert{at: at, vrid: message[1], priority: message[2],
			source: netip.AddrFrom4([4]byte(datagram[12:]))})
	})
}

func (w *wire) record(a advert) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if a.priority > 0 {
		if last, known := w.senders[a.vrid]; known && last != a.source {
			w.transitions++
			w.lastTransition = a.at
		} else if !known {
			w.lastTransition = a.at
		}
		w.senders[a.vrid] = a.source
	}
	if a.source == bench.Address1() {
		if last, known := w.lastReceived[a.vrid]; known {
			w.silence = max(w.silence, a.at.Sub(last))
		}
		w.lastReceived[a.vrid] = a.at
	}
	for c, match := range w.waiting {
		if match(a) {
			delete(w.waiting, c)
			c <- a
		}
	}
}

// next waits for an advert that matches.
func (w *wire) next(ctx context.Context, match func(advert) bool) (advert, error) {
	c := make(chan advert, 1)
	w.mu.Lock()
	w.waiting[c] = match
	w.mu.Unlock()
	select {
	case a := <-c:
		return a, nil
	case <-ctx.Done():
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.waiting, c)
		return advert{}, fmt.Errorf("wait for an advert: %w", context.Cause(ctx))
	}
}

func from(source netip.Addr) func(advert) bool {
	return func(a advert) bool { return a.source == source && a.priority > 0 }
}

// waitForActive waits until one director has been active for n virtual routers for a while.
func (w *wire) waitForActive(ctx context.Context, n int, by netip.Addr, quiet time.Duration) error {
	for {
		w.mu.Lock()
		own := 0
		for _, source := range w.senders {
			if source == by {
				own++
			}
		}
		still := time.Since(w.lastTransition)
		w.mu.Unlock()
		if own == n && still >= quiet {
			return nil
		}
		select {
		case <-time.After(5 * time.Millisecond):
		case <-ctx.Done():
			return fmt.Errorf("%s has %d of %d virtual routers: %w", by, own, n, context.Cause(ctx))
		}
	}
}

func (w *wire) transitionCount() int {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.transitions
}

// resetSilence begins a new measurement of silence.
func (w *wire) resetSilence() {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	for vrid := range w.senders {
		w.lastReceived[vrid] = now
	}
	w.silence = 0
}

// longestSilence returns the longest silence for any one virtual router, including an ongoing one.
func (w *wire) longestSilence() time.Duration {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, at := range w.lastReceived {
		w.silence = max(w.silence, time.Since(at))
	}
	return w.silence
}

func (w *wire) close() error {
	err := unix.Shutdown(w.fd, unix.SHUT_RDWR)
	if errors.Is(err, unix.ENOTCONN) {
		err = nil // a raw socket is never connected; Shutdown wakes its reader all the same
	}
	<-w.ended
	return errors.Join(err, unix.Close(w.fd))
}
