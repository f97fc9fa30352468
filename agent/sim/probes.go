package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/check/probe"
	agenthost "github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/sim/memsync"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/model/backend"
)

// unroutedMark is the firewall mark whose packets the directors reject.
const unroutedMark = 13

// packetTimeout is how long a packet probe waits for a reply.
const packetTimeout = time.Second

func pause(ctx context.Context, d time.Duration) error {
	select {
	case <-ctx.Done():
		return context.Cause(ctx)
	case <-time.After(d):
		return nil
	}
}

// Server runs the real probes over the simulated network. Only scripts and ping are stand-ins.
func (h *host) Server(ctx context.Context, c probe.ServerCheck) error {
	if c.FirewallMark == unroutedMark || c.Source != "" && c.Source != "eth0" {
		return syscall.ENETUNREACH
	}
	if s := c.Script; s != nil {
		if err := h.Script(ctx, s.Spec()); err != nil {
			return err
		}
	}
	if c.Ping != nil && !h.reaches(cmp.Or(c.Ping.Address, c.Server.Address.Addr())) {
		return pause(ctx, time.Hour)
	}
	if c.Script, c.Ping = nil, nil; c == (probe.ServerCheck{Server: c.Server, Source: c.Source, FirewallMark: c.FirewallMark, VIP: c.VIP}) {
		return nil
	}
	return h.probes().Server(ctx, c)
}

// probes returns the real probes on the simulated network, where Patroni listens on no other address.
func (h *host) probes() probe.Network {
	return probe.Network{Dial: h.dialServer, VIPs: h.VIPs(), Listeners: func(uint16) ([]netip.Addr, error) { return nil, nil }}
}

func (h *host) reaches(server netip.Addr) bool {
	return h.world.isReachable(h.address()) && h.world.isReachable(server)
}

// Script knows the programs, processes and files of the site.
func (h *host) Script(ctx context.Context, s spec.CheckScript) error {
	line := strings.TrimPrefix(strings.Join(s.Command, " "), "/run/scripts/")
	if path, fetches := strings.CutPrefix(line, "wget -qO- http://127.0.0.1"); fetches {
		if h.director.stalls.Load() {
			return pause(ctx, time.Hour)
		}
		return cmp.Or(pause(ctx, 10*time.Millisecond), h.director.requestProxy(path))
	}
	if path, tests := strings.CutPrefix(line, "test ! -e "); tests {
		if _, exists := h.director.files.Load(path); !exists {
			return pause(ctx, 10*time.Millisecond)
		}
	}
	switch {
	case s.Ping != nil && !h.reaches(s.Ping.Address):
		return pause(ctx, time.Hour)
	case s.Ping != nil, s.Unit == "lvs-agent.service":
		return nil
	case s.HasProbes():
		return h.probes().Script(ctx, s)
	case line == "sleep 0.3":
		return pause(ctx, 300*time.Millisecond)
	case line == "true", strings.HasPrefix(line, "true "), strings.HasSuffix(s.Content, "exit 0"), s.File == "/run/scripts/maintenance",
		s.Process == "lvs-agent" && s.Needed() == 1 && (len(s.Arguments) == 0 || slices.Equal(s.Arguments, []string{"run"})):
		return pause(ctx, 10*time.Millisecond)
	}
	return errors.New("exit status 1")
}

func (h *host) dialServer(_ *net.Dialer, ctx context.Context, network, address string) (net.Conn, error) { //nolint:revive // the signature of probe.Network.Dial
	to, err := netip.ParseAddrPort(address)
	switch respond := backend.UDP[to.Port()]; {
	case err != nil:
		return nil, err
	case to.Addr().IsLoopback() && h.director.stalls.Load():
		return nil, pause(ctx, time.Hour)
	case to.Addr().IsLoopback() && h.director.closedPort.Load() == int32(to.Port()):
		return nil, syscall.ECONNREFUSED
	case to.Addr().IsLoopback() && h.world.layout.Topology.HasDatabases():
		return h.world.databases.dial(h.director.name), nil
	case to.Addr().IsLoopback() && h.director.mySQL.Load() != nil:
		return h.director.dialMySQL()
	case !strings.HasPrefix(network, "udp"):
		return h.world.streams.Dial(ctx, h.address(), to)
	case !h.reaches(to.Addr()):
		return nil, pause(ctx, time.Hour)
	case respond == nil:
		return nil, syscall.ECONNREFUSED
	default:
		near, far := net.Pipe()
		go func() {
			request := make([]byte, 1500)
			if n, err := far.Read(request); err == nil {
				_, _ = far.Write(respond(request[:n])) // the probe may have ended
			}
		}()
		return datagramConn{near}, nil
	}
}

// datagramConn is a pipe that passes for a connected UDP socket.
type datagramConn struct{ net.Conn }

func (c datagramConn) WriteTo(p []byte, _ net.Addr) (int, error) { return c.Write(p) }

func (c datagramConn) ReadFrom(p []byte) (int, net.Addr, error) {
	n, err := c.Read(p)
	return n, c.RemoteAddr(), err
}

func pathTo(server, virtual netip.AddrPort, method spec.ForwardingMethod, tunnel spec.TunnelOptions) path {
	return path{memsync.Conn{Key: memsync.Key{Virtual: virtual}, Server: server, Method: method}, uint16(tunnel.Port)}
}

// vipProber implements agenthost.ServerProber.
type vipProber struct{ *host }

func (h *host) VIPs() agenthost.ServerProber { return vipProber{h} }

// Query treats the VIP like the server's own address, if the server has it.
func (h vipProber) Query(ctx context.Context, server netip.Addr, v spec.VIPPath, _ []byte) spec.Handshakes {
	switch err := h.reachServer(pathTo(netip.AddrPortFrom(server, 0), netip.AddrPortFrom(v.VIP, 0), spec.DirectRouting, v.Tunnel)); {
	case err != nil || !h.reaches(server):
		<-ctx.Done()
		return spec.Handshakes{Outcome: spec.HandshakeSilent}
	case backend.UDP[v.Port] == nil:
		return spec.Handshakes{Outcome: spec.HandshakeRefused}
	}
	return spec.Handshakes{Outcome: spec.HandshakeAnswered}
}

// WatchRefusals reports none, because the simulation has no packets.
func (vipProber) WatchRefusals(context.Context, netip.Addr, func(netip.AddrPort, netip.Addr)) {}

// Probe treats a server's own address like a VIP that it has.
func (h vipProber) Probe(ctx context.Context, server netip.Addr, v spec.VIPPath) error {
	virtual := v.VIP
	if virtual == server {
		virtual = netip.AddrFrom4([4]byte{192, 0, 2, serverVIPs[0]})
	}

	err := h.reachServer(pathTo(netip.AddrPortFrom(server, v.Port), netip.AddrPortFrom(virtual, v.Port), spec.DirectRouting, v.Tunnel))
	switch {
	case isDropped(err) || !h.reaches(server):
		<-ctx.Done()
		return spec.VIPError{Path: v}
	case err != nil:
		return spec.VIPError{Path: v, Refused: true}
	}
	return nil
}

// Unforwardable fails if every server could be probed, and none responded.
func (h *host) Unforwardable(ctx context.Context, d spec.Desired, _ bool, _ ...netip.Addr) (err error) {
	for key, server := range d.RealServers.All() {
		service := d.VirtualServers[key.VirtualServer]
		method := server.Method(&service)
		if service.FirewallMark != 0 || !h.reaches(key.Address.Addr()) || method == spec.NAT && !h.IsLocal(service.Address) {
			return nil
		}
		err = h.reachServer(pathTo(key.Address, netip.AddrPortFrom(service.Address, uint16(service.Port)), method, server.TunnelOptions(&service)))
		if !isDropped(err) {
			return pause(ctx, time.Millisecond)
		}
	}
	return cmp.Or(pause(ctx, packetTimeout), err)
}

// Unanswered probes nat servers as if from any client, because the site has one return route for all.
func (h *host) Unanswered(ctx context.Context, d spec.Desired, _ []netip.Addr) map[netip.AddrPort]spec.Warning {
	problems := map[netip.AddrPort]spec.Warning{}
	for key, server := range d.RealServers.All() {
		service := d.VirtualServers[key.VirtualServer]
		p := pathTo(key.Address, netip.AddrPortFrom(service.Address, uint16(service.Port)), server.Method(&service), server.TunnelOptions(&service))
		if err := h.reachServer(p); err != nil {
			problems[key.Address] = spec.Warning{Reason: spec.ReasonServerSilent, Message: err.Error()}
		}
	}

	if len(problems) > 0 {
		_ = pause(ctx, 2*packetTimeout) // the caller discards the result of a shutdown
	}
	return problems
}

// IgnoredVIPs reports the servers that can be reached, but drop the packets for their VIP.
func (h *host) IgnoredVIPs(_ context.Context, d spec.Desired) (all spec.Warnings) {
	for key, server := range d.RealServers.All() {
		service := d.VirtualServers[key.VirtualServer]
		address := key.Address.Addr()
		responds := h.reaches(address) && h.world.servers[address] != nil && h.world.isReachable(address)
		if service.FirewallMark != 0 || !responds {
			continue
		}

		virtual := netip.AddrPortFrom(service.Address, uint16(service.Port))
		if err := h.reachServer(pathTo(key.Address, virtual, server.Method(&service), server.TunnelOptions(&service))); isDropped(err) {
			all = append(all, spec.Warning{Object: spec.KindRealServer.Named(key.String()), Message: err.Error()})
		}
	}
	return all
}

// AddressConflict fails if another host responds to ARP for a VIP, and sends no adverts for its instance.
func (h *host) AddressConflict(ctx context.Context, d spec.Desired) error {
	if pause(ctx, packetTimeout) == nil && h.director.exchangesOn(lan) {
		for _, v := range d.VRRPInstances {
			for _, vip := range v.VIPs() {
				if vip == model.HostAddress(1) || h.world.isReachable(vip) || slices.ContainsFunc(h.world.directors, func(d *director) bool {
					other := d.reachOnLAN()
					return other != nil && other != h && other.links.holds(vip) && !d.advertises(ctx, v)
				}) {
					return fmt.Errorf("another host already has %s", vip)
				}
			}
		}
	}
	return nil
}

// advertises reports whether the director is active with the ID and interface of an instance.
func (d *director) advertises(ctx context.Context, v spec.VRRPInstance) bool {
	var s spec.Snapshot
	_, body, err := d.Call(ctx, model.Admin, http.MethodGet, "/v1/snapshot", "", nil)
	if err != nil || spec.DecodeAnswer(strings.NewReader(body), &s) != nil {
		return true // as if the probe had failed
	}
	for _, own := range s.VRRPInstances {
		if own.Status.State == spec.InstanceActive && own.Spec.VirtualRouterID == v.VirtualRouterID && own.Spec.Interface == v.Interface {
			return true
		}
	}
	return false
}
