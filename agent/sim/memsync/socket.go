package memsync

import (
	"context"
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// queueLength is the capacity of a socket. Further packets are dropped.
const queueLength = 1024

// socket is the connsync.Network of an agent.
type socket struct {
	channel
	host  *Host
	queue chan sighting
}

type sighting struct {
	data []byte
	how  connsync.Arrival
}

// OpenMulticast implements connsync.Host.
func (h *Host) OpenMulticast(iface string, group netip.AddrPort, _ int) (connsync.Network, error) {
	return h.open(channel{iface, group}), nil
}

// OpenLoopback implements connsync.Host.
func (h *Host) OpenLoopback() (connsync.Network, error) {
	master, backup := ipvs.LoopbackDaemons()
	return loopback{h.open(channelOf(master)), &socket{channel: channelOf(backup), host: h}}, nil
}

func (h *Host) open(on channel) *socket {
	s := &socket{on, h, make(chan sighting, queueLength)}
	h.mu.Lock()
	defer h.mu.Unlock()
	h.sockets[s] = true
	return s
}

// loopback listens to the master daemon, and sends to the backup daemon.
type loopback struct {
	*socket
	backup *socket
}

func (l loopback) Send(data []byte) error { return l.backup.Feed(context.Background(), [][]byte{data}) }

func (l loopback) Feed(ctx context.Context, messages [][]byte) error {
	return l.backup.Feed(ctx, messages)
}

func (h *Host) notifySockets(d datagram, how connsync.Arrival) {
	for s := range h.sockets {
		if s.channel == d.channel && len(s.queue) < queueLength {
			s.queue <- sighting{d.data, how}
		}
	}
}

func (h *Host) notifyWatchers(c Conn) {
	for queue := range h.watchers {
		if c.Protocol == spec.TCP && !c.isTemplate() && len(queue) < queueLength {
			queue <- c
		}
	}
}

func (s *socket) Listen(ctx context.Context, handle func([]byte, connsync.Arrival)) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case seen := <-s.queue:
			handle(seen.data, seen.how)
		}
	}
}

func (s *socket) Send(data []byte) error {
	s.host.multicast(s.channel, data)
	return nil
}

func (s *socket) Feed(_ context.Context, messages [][]byte) error {
	backup := s.host.kernel.Settings().Backup
	s.host.mu.Lock()
	defer s.host.mu.Unlock()
	for _, data := range messages {
		s.host.learn(backup, datagram{s.channel, data})
	}
	return nil
}

func (s *socket) WatchOpenings(ctx context.Context, servers connsync.Servers, report func(connsync.Opening)) error {
	h, queue := s.host, make(chan Conn, queueLength)
	h.mu.Lock()
	h.watchers[queue] = true
	h.mu.Unlock()
	context.AfterFunc(ctx, func() {
		h.mu.Lock()
		defer h.mu.Unlock()
		delete(h.watchers, queue)
		close(queue)
	})
	for c := range queue {
		if to, found := servers(protocolNumbers[c.Protocol], c.Virtual, c.Server); found {
			report(connsync.Opening{Client: c.Client, Virtual: c.Virtual, Destination: to})
		}
	}
	return ctx.Err()
}

func (s *socket) DropStrays(services []netip.AddrPort, lasts time.Duration) error {
	s.host.mu.Lock()
	defer s.host.mu.Unlock()
	for _, service := range services {
		s.host.silenced[service] = time.Now().Add(lasts)
	}
	return nil
}

// HoldStrays implements connsync.Network. A simulated client repeats its packets promptly, so none is kept.
func (*socket) HoldStrays([]netip.AddrPort) (connsync.HeldStrays, error) { return noStrays{}, nil }

type noStrays struct{}

func (noStrays) Release(map[connsync.Flow]bool) error { return nil }

func (noStrays) Close() error { return nil }

// DropsStrays reports whether the host drops a TCP packet of an unknown connection to the service. Otherwise it resets
// the connection.
func (h *Host) DropsStrays(service netip.AddrPort) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return time.Now().Before(h.silenced[service])
}

func (s *socket) Close() error {
	s.host.mu.Lock()
	defer s.host.mu.Unlock()
	delete(s.host.sockets, s)
	return nil
}

// Load implements connsync.Network. A simulated socket never overflows.
func (*socket) Load() (connsync.Load, error) { return connsync.Load{}, nil }
