package main

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// The networks that examples/anycast describes, with the clients behind the router.
var (
	gateway        = inside(1)
	clusterAddress = netip.MustParseAddr("203.0.113.100")
	pairAddress    = inside(100)
)

func inside(host byte) netip.Addr { return netip.AddrFrom4([4]byte{192, 0, 2, host}) }

const (
	webPort  = 80
	echoPort = 7
)

const routerConfig = `
router bgp 65000
 bgp router-id 192.0.2.1
 no bgp ebgp-requires-policy
 neighbor directors peer-group
 neighbor directors remote-as 65001
 neighbor directors timers 3 9
 neighbor directors bfd 3 300 300
 neighbor 192.0.2.11 peer-group directors
 neighbor 192.0.2.12 peer-group directors
 neighbor 192.0.2.13 peer-group directors
 neighbor 192.0.2.14 peer-group directors
 address-family ipv4 unicast
  maximum-paths 16
`

// site is a router with clients on one side, and directors and real servers on the other.
type site struct {
	networks       []*lab.Network
	client, router *lab.Host
	frr            *lab.FRR
	servers        map[string]*server
	cluster, pair  *group
	running        sync.WaitGroup
	// starting is held while an agent starts. That keeps a processor busy, and the other one is for the rest.
	starting sync.Mutex
}

// server is a real server of both groups.
type server struct {
	*lab.Host
	address netip.Addr
	echo    *traffic.EchoServer
	stop    context.CancelFunc
	// die stops the server once, and returns the clients that were connected to each address.
	die func() map[netip.Addr][]netip.AddrPort
}

func newSite(ctx context.Context, dir string) (_ *site, err error) {
	s := &site{servers: map[string]*server{}}
	defer func() {
		if err != nil {
			err = errors.Join(err, s.close())
		}
	}()
	for range 2 {
		n, err := lab.NewNetwork(ctx)
		if err != nil {
			return nil, err
		}
		s.networks = append(s.networks, n)
	}
	directors, clients := s.networks[0], s.networks[1]
	if s.router, err = directors.AddHost("router", netip.PrefixFrom(gateway, 24)); err != nil {
		return nil, err
	}
	if s.client, err = clients.AddHost("client", netip.MustParsePrefix("198.51.100.10/24")); err != nil {
		return nil, err
	}
	err = errors.Join(
		s.router.PlugInto(clients, "eth1", netip.MustParsePrefix("198.51.100.1/24")),
		s.client.AddDefaultRoute(netip.MustParseAddr("198.51.100.1")),
		s.router.SetSysctl("net.ipv4.ip_forward", "1"),
		s.router.SetSysctl("net.ipv4.fib_multipath_hash_policy", "1"),
	)
	if err != nil {
		return nil, err
	}
	for i := range byte(4) {
		if err := s.addServer(ctx, directors, fmt.Sprintf("rs%d", i+1), inside(21+i)); err != nil {
			return nil, err
		}
	}
	if s.frr, err = s.router.StartFRR(ctx, routerConfig, "bfdd", "bgpd"); err != nil {
		return nil, err
	}
	return s, s.addGroups(directors, dir)
}

// addServer adds a real server of both addresses, with a web and an echo server.
func (s *site) addServer(ctx context.Context, n *lab.Network, name string, address netip.Addr) error {
	h, err := n.AddHost(name, netip.PrefixFrom(address, 24))
	if err != nil {
		return err
	}
	if err := errors.Join(h.RealServerDR(clusterAddress), h.RealServerDR(pairAddress), h.AddDefaultRoute(gateway)); err != nil {
		return err
	}
	ctx, stop := context.WithCancel(ctx)
	r := &server{Host: h, address: address, stop: stop}
	r.die = sync.OnceValue(func() map[netip.Addr][]netip.AddrPort {
		defer stop()
		return map[netip.Addr][]netip.AddrPort{clusterAddress: r.echo.Clients(clusterAddress), pairAddress: r.echo.Clients(pairAddress)}
	})
	s.servers[name] = r
	pages, err := traffic.ListenWeb(ctx, h, netip.AddrPortFrom(netip.IPv4Unspecified(), webPort))
	if err != nil {
		return err
	}
	if r.echo, err = traffic.ListenEcho(ctx, h, netip.AddrPortFrom(netip.IPv4Unspecified(), echoPort)); err != nil {
		return err
	}
	s.running.Go(func() { _ = pages.Run(ctx) })
	s.running.Go(func() { _ = r.echo.Run(ctx) })
	return nil
}

// addGroups installs the directors and both configurations.
func (s *site) addGroups(n *lab.Network, dir string) error {
	root, err := os.Getwd()
	if err != nil {
		return err
	}
	ca, err := lab.NewCA(dir)
	if err != nil {
		return err
	}
	agent := director.Agent{Binary: filepath.Join(root, "bin", "lvs-agent"), Dir: dir, CA: ca, Token: rand.Text()}
	terraform, err := patientTerraform(dir)
	if err != nil {
		return err
	}
	add := func(configuration string, address netip.Addr, members map[string]byte) (*group, error) {
		g := &group{site: s, address: address, directors: map[string]*vm{}, variables: map[string]string{
			"ports": fmt.Sprintf("[%d,%d]", webPort, echoPort), "real_servers": `["192.0.2.21","192.0.2.22","192.0.2.23"]`,
		}}
		for name, host := range members {
			if g.directors[name], err = newDirector(n, s.router, agent, name, inside(host)); err != nil {
				return nil, err
			}
		}
		g.terraform, err = director.DevelopTerraform(s.router, terraform, filepath.Join(root, "bin", "terraform-provider-lvs"),
			filepath.Join(root, configuration), filepath.Join(dir, "terraform-"+address.String()),
			map[string]string{"token": agent.Token, "ca_cert_file": ca.File()})
		return g, err
	}
	if s.cluster, err = add("examples/anycast", clusterAddress, map[string]byte{"d1": 11, "d2": 12, "d3": 13, "d4": 14}); err != nil {
		return err
	}
	s.pair, err = add("internal/tools/demo/cmd/demo-cluster/pair", pairAddress, map[string]byte{"p1": 15, "p2": 16})
	return err
}

// patientTerraform returns a wrapper that runs Terraform at normal priority.
func patientTerraform(dir string) (path string, err error) {
	terraform := os.Getenv("TERRAFORM")
	if terraform == "" {
		terraform = "terraform"
	}
	path = filepath.Join(dir, "terraform")
	return path, os.WriteFile(path, fmt.Appendf(nil, "#!/bin/sh\nrenice 0 $$ >/dev/null\nexec '%s' \"$@\"\n", terraform), 0o700)
}

func (s *site) close() error {
	var errs []error
	for _, g := range []*group{s.cluster, s.pair} {
		if g == nil {
			continue
		}
		for _, d := range g.directors {
			errs = append(errs, d.PowerCut())
		}
	}
	for _, r := range s.servers {
		r.stop()
	}
	for _, g := range []*group{s.cluster, s.pair} {
		if g != nil && g.connections != nil {
			g.connections.Close()
		}
	}
	s.running.Wait()
	for _, n := range s.networks {
		errs = append(errs, n.Close())
	}
	return errors.Join(errs...)
}
