package stacks

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/container"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
)

// Addresses of every site. The directors are 192.0.2.11 and up, on eth0.
const (
	VIP           = "192.0.2.100"
	RouterAddress = "192.0.2.1"
	ClientAddress = "198.51.100.2"
)

// Site is directors and a router on one switch, and a client behind the router. Terraform runs on the router.
// Only one goroutine may change it.
type Site struct {
	Programs       Programs
	Network        *lab.Network
	Router, Client *lab.Host
	Directors      []*Node
	// UsesAgent is false if the stack's peer manages the VIP.
	UsesAgent bool
	// Package is the path of a Debian package for InstallAgent, or empty.
	Package string
	// Terraform is set by StartAgents.
	Terraform *director.Terraform
	// Dir is a private directory on the host.
	Dir string

	runtime container.Runtime
	nodes   []*Node
	undo    []func() error
}

// Node is a host with systemd.
type Node struct {
	*container.Container
	Name, Address string

	cables []cable
}

// NewSite boots the directors, with no service or agent. The caller must call Close.
func NewSite(ctx context.Context, programs Programs, directors int, runtime container.Runtime) (*Site, error) {
	dir, err := os.MkdirTemp("", "lvs-stack-")
	if err != nil {
		return nil, err
	}
	s := &Site{Programs: programs, Dir: dir, runtime: runtime}
	s.OnClose(func() error { return os.RemoveAll(dir) })

	if err := s.addRouterAndClient(ctx); err != nil {
		return nil, errors.Join(err, s.Close())
	}

	for i := range directors {
		n, err := s.AddNode(ctx, fmt.Sprintf("d%d", i+1), fmt.Sprintf("192.0.2.%d", i+11))
		if err != nil {
			return nil, errors.Join(err, s.Close())
		}
		s.Directors = append(s.Directors, n)
	}
	return s, nil
}

func (s *Site) addRouterAndClient(ctx context.Context) (err error) {
	if s.Network, err = s.AddNetwork(ctx); err != nil {
		return err
	}
	if s.Router, err = s.Network.AddHost("router", inSubnet(RouterAddress)); err != nil {
		return err
	}

	outside, err := s.AddNetwork(ctx)
	if err != nil {
		return err
	}
	if s.Client, err = outside.AddHost("client", inSubnet(ClientAddress)); err != nil {
		return err
	}

	gateway := inSubnet("198.51.100.1")
	return errors.Join(
		s.Router.PlugInto(outside, "eth1", gateway),
		s.Router.SetSysctl("net.ipv4.ip_forward", "1"),
		s.Client.AddDefaultRoute(gateway.Addr()))
}

func inSubnet(address string) netip.Prefix { return netip.MustParsePrefix(address + "/24") }

// AddNetwork adds a switch.
func (s *Site) AddNetwork(ctx context.Context) (*lab.Network, error) {
	network, err := lab.NewNetwork(context.WithoutCancel(ctx))
	if err == nil {
		s.OnClose(network.Close)
	}
	return network, err
}

// AddNode boots another host on the directors' switch, such as an arbiter.
func (s *Site) AddNode(ctx context.Context, name, address string) (*Node, error) {
	host, err := s.Network.AddHost(name, inSubnet(address))
	if err != nil {
		return nil, err
	}
	if err := host.AddDefaultRoute(netip.MustParseAddr(RouterAddress)); err != nil {
		return nil, err
	}

	c, err := container.Start(ctx, host, s.runtime)
	if err != nil {
		return nil, err
	}
	s.OnClose(c.Close)

	n := &Node{Container: c, Name: name, Address: address}
	s.nodes = append(s.nodes, n)
	return n, n.Run(ctx, fmt.Sprintf("echo %s %s >>/etc/hosts", address, name))
}

// OnDirectors runs a task on all directors at once.
func (s *Site) OnDirectors(task func(*Node) error) error {
	var group errgroup.Group
	for _, n := range s.Directors {
		group.Go(func() error { return task(n) })
	}
	return group.Wait()
}

// dialTimeout is short, so that a lost SYN does not hide the end of an outage.
const dialTimeout = 100 * time.Millisecond

// Dial connects from the client to a numeric address. Any goroutine can call it.
func (s *Site) Dial(ctx context.Context, network, address string) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()

	return s.Client.DialContext(ctx, network, address)
}

// Logs returns the end of the journal of each running host.
func (s *Site) Logs(ctx context.Context) string {
	var logs strings.Builder
	for _, n := range s.nodes {
		journal, _ := n.Output(context.WithoutCancel(ctx), "journalctl --no-pager --no-hostname -o short-precise -n 150") // the output has the error
		fmt.Fprintf(&logs, "--- %s\n%s", n.Name, journal)
	}
	return logs.String()
}

// OnClose registers a cleanup. The last one runs first.
func (s *Site) OnClose(undo func() error) { s.undo = append(s.undo, undo) }

// Close removes the site.
func (s *Site) Close() (err error) {
	for _, undo := range slices.Backward(s.undo) {
		err = errors.Join(err, undo())
	}
	return err
}
