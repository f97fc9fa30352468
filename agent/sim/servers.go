package sim

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"sync/atomic"
	"syscall"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/edit"
)

// What the real servers are configured with.
var (
	serverVIPs  = []byte{100, 101, 102}
	serverPorts = []uint16{80, 443, 8080, 8081}
	natGateway  = model.HostAddress(99)
)

const guePort = 6080

// server is a real server. It implements backend.Host.
type server struct {
	world        *world
	address      netip.Addr
	disconnected atomic.Bool
}

func (s *server) Name() string { return model.ServerName(s.address) }

func (s *server) Listen(_ context.Context, _, port string) (net.Listener, error) {
	return s.world.streams.Listen(netip.MustParseAddrPort(s.address.String() + port))
}

func (w *world) addServers(ctx context.Context) error {
	roles := maps.Clone(model.ServerRoles)
	roles[40], roles[41] = "team", "team"
	w.servers = map[netip.Addr]*server{}
	for number := range roles {
		w.servers[model.HostAddress(number)] = &server{world: w, address: model.HostAddress(number)}
	}
	ca, err := lab.NewCA(w.dir)
	if err != nil {
		return err
	}
	certFile, keyFile, errServer := ca.Issue(backend.Domain, slices.Collect(maps.Keys(w.servers))...)
	_, _, errClient := ca.Issue("client")
	certificate, err := tls.LoadX509KeyPair(certFile, keyFile)
	for address, s := range w.servers {
		err = errors.Join(err, backend.Start(ctx, s, roles[lastByte(address)], certificate))
	}
	return errors.Join(err, errServer, errClient)
}

func (w *world) SetServer(address netip.Addr, connected bool) error {
	w.servers[address].disconnected.Store(!connected)
	return nil
}

// deliver returns why a client gets no response to a packet that the host forwards.
func (h *host) deliver(p path) error {
	if p.Method == spec.NAT && h.kernel.sysctl("net.ipv4.ip_forward") == 0 {
		return dropped(h.director.name + " does not forward responses")
	}
	return h.reachServer(p)
}

// reachServer returns why a server does not respond to a packet on a path, or not the way that the path needs.
func (h *host) reachServer(p path) error {
	w, port := h.world, p.Virtual.Port()
	if p.Method == spec.NAT {
		port = p.Server.Port()
	}
	switch {
	case w.servers[p.Server.Addr()] == nil || !w.isReachable(p.Server.Addr()):
		return dropped(h.director.name + " forwards to " + p.Server.String() + ", which is down")
	case h.director.has(edit.CutOff):
		return dropped(h.director.name + " does not reach " + p.Server.String())
	case p.Method == spec.NAT && w.arp.resolve(natGateway, w.directors) != h.director:
		return dropped("the responses of " + p.Server.String() + " bypass " + h.director.name)
	case p.Method != spec.NAT && !slices.Contains(serverVIPs, lastByte(p.Virtual.Addr())), p.tunnelPort != 0 && p.tunnelPort != guePort:
		return dropped(p.Server.String() + " ignores packets for " + p.Virtual.String())
	case port != 0 && !slices.Contains(serverPorts, port):
		return fmt.Errorf("%s: %w", p.Server, syscall.ECONNREFUSED)
	}
	return nil
}
