package model

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/fixture"
	"github.com/lvs-director/terraform-provider-lvs/internal/soak/backend"
	"github.com/lvs-director/terraform-provider-lvs/internal/soak/edit"
)

// scriptDir holds the programs of check scripts and hooks.
const scriptDir = "/run/scripts"

// standbyHost is the sorry or backup server. A client that reaches it is not served.
const standbyHost = "rs25"

// site is the network that the values in package edit refer to. In 192.0.2.0/24:
//
//	1         the client
//	11-13     directors, which also have 111-113
//	21-25     real servers: two blue, two green and the standby
//	50s, 60s  routers r1 and r2, which lead to the anycast VIPs in 203.0.113.0/24
//	99        the gateway for responses through NAT
//	100-103   VIPs
//
// It lasts as long as its guest, and is never taken down.
type site struct {
	*fixture.Site
	topology  edit.Topology
	directors []*node
	servers   []*lab.Host
	routers   []*router
}

func hostAddress(number byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, number}) }

func serverName(address netip.Addr) string { return fmt.Sprintf("rs%d", address.As4()[3]) }

func newSite(ctx context.Context, agent string, topology edit.Topology) (s *site, err error) {
	if err := prepareGuest(ctx); err != nil {
		return nil, err
	}
	s = &site{topology: topology}
	options := fmt.Sprintf("scripts {\n directory = %q\n allow_inline = true\n}\ntracked_files = [%q]", scriptDir, scriptDir+"/maintenance")
	if s.Site, err = fixture.NewSite(ctx, fixture.Config{Binary: agent, Dir: os.TempDir(), Options: options, Readers: true}); err != nil {
		return nil, err
	}
	for i, role := range []string{"blue", "blue", "green", "green", "standby"} {
		if err := s.addServer(ctx, byte(21+i), role); err != nil {
			return nil, err
		}
	}
	if topology == edit.Anycast {
		if err := s.addRouters(ctx); err != nil {
			return nil, err
		}
	}
	return s, s.addDirectors(ctx)
}

// prepareGuest loads the tunnel modules and installs the scripts, as copies of BusyBox, which starts quickly.
func prepareGuest(ctx context.Context) error {
	if output, err := exec.CommandContext(ctx, "modprobe", "-a", "ipv6", "ipip", "ip_gre", "fou").CombinedOutput(); err != nil {
		return fmt.Errorf("modprobe: %w: %s", err, output)
	}
	path, err := exec.LookPath("busybox")
	if err != nil {
		return err
	}
	busybox, err := os.ReadFile(path)
	err = errors.Join(err, os.Chmod(filepath.Dir(scriptDir), 0o755), os.Mkdir(scriptDir, 0o755))
	for _, name := range []string{"true", "false", "sleep"} {
		err = errors.Join(err, os.WriteFile(filepath.Join(scriptDir, name), busybox, 0o755))
	}
	return err
}

// addServer adds a real server that accepts every VIP by every forwarding method.
func (s *site) addServer(ctx context.Context, number byte, role string) error {
	address := hostAddress(number)
	host, err := s.AddHost(serverName(address), number)
	if err != nil {
		return err
	}
	s.servers = append(s.servers, host)
	certFile, keyFile, err := s.Agent.CA.Issue(backend.Domain, address)
	if err != nil {
		return err
	}
	certificate, err := tls.LoadX509KeyPair(certFile, keyFile)
	if err != nil {
		return err
	}
	return errors.Join(host.RealServerDR(hostAddress(100)), backend.Start(ctx, host, role, certificate), host.IP(ctx, `
		address add 192.0.2.101/32 dev lo
		address add 192.0.2.102/32 dev lo
		address add 203.0.113.100/32 dev lo
		address add 203.0.113.101/32 dev lo
		link set tunl0 up
		link set gre0 up
		fou add port 6080 gue
		route add 192.0.2.1 via 192.0.2.99 table 99
		rule add table 99 from `+address.String()))
}

// isolateFromServers drops the servers' responses to all directors but one. Without one, it lets them through again.
func (s *site) isolateFromServers(ctx context.Context, except *node) (err error) {
	commands := "route flush type blackhole"
	for _, d := range s.directors {
		if d.isolated = except != nil && d != except; d.isolated {
			commands += "\nroute add blackhole " + hostAddress(d.number).String()
		}
	}
	for _, server := range s.servers {
		err = errors.Join(err, server.IP(ctx, commands))
	}
	return err
}
