package main

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

// Indexes of the directors.
const d1, d2 = 0, 1

const vip, routerAddress = "192.0.2.100", "192.0.2.1"

// warmUp is how long a pair runs before a fault. It outlasts the agent's comparisons that follow an election, and all
// repeated gratuitous ARP but the last, which a pair in production would not have to help it.
const warmUp = 17 * time.Second

// service is a server program on both directors.
type service interface {
	install(ctx context.Context, s *site, n *node) error
	// start returns when the server responds, and crash when it has exited.
	start(ctx context.Context, n *node) error
	crash(n *node) error
	// checks returns the agent's check scripts as JSON, by name.
	checks(n *node) map[string]string
	session(address string) session
}

// program is a VRRP daemon.
type program interface {
	fmt.Stringer
	start(ctx context.Context, s *site, n *node) error
	// configure follows the first start on both directors.
	configure(ctx context.Context, s *site, n *node) error
	// shutDown does what the program's units do in a shutdown of the host.
	shutDown(ctx context.Context, s *site, n *node) error
	// setFailover starts or undoes a planned failover.
	setFailover(ctx context.Context, n *node, on bool) error
	// verdict returns when the service's check changed after since, or else since.
	verdict(n *node, since time.Time) time.Time
	log(n *node) string
}

var programs = []program{agent{}, keepalived{}}

// site is two directors and a router on one switch, and a client behind the router.
type site struct {
	setup
	design
	program program

	pair   *fixture.Pair // its host "c" is the router
	client *lab.Host
	nodes  [2]*node
	undo   []func() error // close calls them in reverse order

	expectsOutage atomic.Bool
	fates         []fate // only the steps change it
}

// node is a director. Only the goroutine that runs the steps changes it, and it holds power to change off or to reboot.
type node struct {
	*director.Director
	index      int
	dir        string
	server     *exec.Cmd
	keepalived *lab.Keepalived

	power sync.Mutex
	off   bool
}

func nodeName(index int) string    { return fmt.Sprintf("d%d", index+1) }
func nodeAddress(index int) string { return fmt.Sprintf("192.0.2.%d", index+11) }

func (n *node) partner() int            { return 1 - n.index }
func (n *node) file(name string) string { return filepath.Join(n.dir, name) }

// endServer signals the server, if it runs, and waits for it to exit.
func (n *node) endServer(signal syscall.Signal) error {
	if n.server == nil || n.server.Process == nil {
		return nil
	}

	err := n.server.Process.Signal(signal)
	_ = n.server.Wait() // it reports the signal
	n.server = nil
	return err
}

// newSite returns a healthy site on which d1 serves the client.
func newSite(ctx context.Context, with setup, d design, p program) (*site, error) {
	s := &site{setup: with, design: d, program: p}
	for _, stage := range []func(context.Context) error{s.addDirectors, s.addAPINetwork, s.addClient, s.startServices, s.startPrograms} {
		if err := stage(ctx); err != nil {
			return nil, errors.Join(err, s.close())
		}
	}
	return s, nil
}

func (s *site) addDirectors(ctx context.Context) error {
	dir, err := makePublicDir(s.dir)
	if err != nil {
		return err
	}
	s.undo = append(s.undo, func() error { return os.RemoveAll(dir) })

	if s.pair, err = fixture.NewPair(context.WithoutCancel(ctx), fixture.Config{Binary: s.agent, Dir: dir, Readers: true}); err != nil {
		return err
	}
	s.undo = append(s.undo, s.pair.Close)

	for i, d := range s.pair.Directors {
		n := &node{Director: d, index: i}
		if n.dir, err = makePublicDir(dir); err != nil {
			return err
		}
		s.nodes[i] = n
		s.undo = append(s.undo, func() error { return n.endServer(syscall.SIGKILL) })
	}
	return nil
}

// addAPINetwork reinstalls the agents with addresses on a second switch, if the design has one.
func (s *site) addAPINetwork(ctx context.Context) error {
	if !s.apiNetwork {
		return nil
	}

	network, err := lab.NewNetwork(context.WithoutCancel(ctx))
	if err != nil {
		return err
	}
	s.undo = append(s.undo, network.Close)

	for _, n := range s.nodes {
		address := netip.MustParsePrefix(fmt.Sprintf("203.0.113.%d/24", n.index+11))
		if err := n.Host.PlugInto(network, "eth1", address); err != nil {
			return err
		}
		if n.Director, err = s.pair.Agent.Install(n.Host, address.Addr()); err != nil {
			return err
		}
		s.undo = append(s.undo, n.Kill)
	}
	return nil
}

func (s *site) addClient(ctx context.Context) error {
	outside, err := lab.NewNetwork(context.WithoutCancel(ctx))
	if err != nil {
		return err
	}
	s.undo = append(s.undo, outside.Close)

	if s.client, err = outside.AddHost("client", netip.MustParsePrefix("198.51.100.2/24")); err != nil {
		return err
	}

	router, gateway := s.pair.Client, netip.MustParsePrefix("198.51.100.1/24")
	return errors.Join(
		router.PlugInto(outside, "eth1", gateway),
		router.SetSysctl("net.ipv4.ip_forward", "1"),
		s.client.AddDefaultRoute(gateway.Addr()))
}

func (s *site) startServices(ctx context.Context) error {
	for _, n := range s.nodes {
		if err := s.service.install(ctx, s, n); err != nil {
			return err
		}
		if err := s.boot(ctx, n); err != nil {
			return err
		}
	}
	return nil
}

// boot starts everything on a director but the VRRP daemon.
func (s *site) boot(ctx context.Context, n *node) error {
	return errors.Join(n.Host.AddDefaultRoute(netip.MustParseAddr(routerAddress)), s.service.start(ctx, n))
}

func (s *site) startPrograms(ctx context.Context) error {
	for _, action := range []func(context.Context, *site, *node) error{s.program.start, s.program.configure} {
		for _, n := range s.nodes {
			if err := action(ctx, s, n); err != nil {
				return err
			}
			// Without preemption, d1 wins the first election only if it starts clearly ahead.
			if err := sleep(ctx, interval/4); err != nil {
				return err
			}
		}
	}

	if err := s.awaitServer(ctx, d1); err != nil {
		return fmt.Errorf("%w\n%s", err, s.logs())
	}
	if s.program == (agent{}) {
		if err := s.awaitAllIsWell(ctx); err != nil {
			return err
		}
	}
	return sleep(ctx, warmUp)
}

// checkUndisturbed is the control before a fault: only d1 has the VIP, and it serves the client.
func (s *site) checkUndisturbed(ctx context.Context) error {
	if holders, err := s.holders(); !slices.Equal(holders, []int{d1}) {
		return errors.Join(fmt.Errorf("d1 is not the only holder before the fault\n%s", s.logs()), err)
	}
	return s.awaitServer(ctx, d1)
}

// holders returns the running directors that have the VIP.
func (s *site) holders() (holders []int, err error) {
	for i, n := range s.nodes {
		n.power.Lock()
		has, failure := n.Host.Has(netip.MustParseAddr(vip))
		if has && !n.off {
			holders = append(holders, i)
		}
		n.power.Unlock()
		err = errors.Join(err, failure)
	}
	return holders, err
}

func (s *site) logs() string {
	return fmt.Sprintf("--- d1\n%s--- d2\n%s", s.program.log(s.nodes[d1]), s.program.log(s.nodes[d2]))
}

func (s *site) close() (err error) {
	for _, undo := range slices.Backward(s.undo) {
		err = errors.Join(err, undo())
	}
	return err
}
