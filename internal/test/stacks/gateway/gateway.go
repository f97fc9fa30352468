// Package gateway has the stacks of the module gateway, with the firewall and the conntrackd of examples/gateway/nat.
package gateway

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const unit = "conntrackd.service"

const module = `module "gateway" {
  source = "../modules/gateway"

  priorities = { d1 = 150, d2 = 100 }
  networks = {
    outside = { interface = "eth0", virtual_router_id = 51, virtual_address = "192.0.2.100/24" }
    inside  = { interface = "eth1", virtual_router_id = 52, virtual_address = "10.0.0.1/24" }
  }
  conntrackd  = %t
  recommended = true
}
`

const keepalivedOptions = `preempt_delay 10
  virtual_ipaddress_excluded {
    10.0.0.1/24 dev eth1
  }`

// NAT returns two routers that replicate their connections.
func NAT() stacks.Stack {
	stack := routers("nat-gateway", true)
	stack.Start = func(ctx context.Context, s *stacks.Site) error {
		if err := buildNetworks(ctx, s); err != nil {
			return err
		}
		return s.OnDirectors(func(n *stacks.Node) error { return startConntrackd(ctx, s, n) })
	}
	stack.Faults = []stacks.Fault{
		plannedMove(), moveAndReturn(stack), crash(), freeze(), stacks.Overload(unit),
		stacks.PowerLoss(), powerLossAndReboot(stack), stacks.Partition(15 * time.Second), cutLink(),
	}
	return stack
}

// WithoutConntrackd returns the control, which shows that the downloads depend on replication.
func WithoutConntrackd() stacks.Stack {
	move := plannedMove()
	move.BreaksDownloads = true

	stack := routers("nat-without-conntrackd", false)
	stack.Faults = []stacks.Fault{move}
	return stack
}

func routers(name string, hasConntrackd bool) stacks.Stack {
	return stacks.Stack{
		Name:          name,
		Directors:     2,
		Start:         buildNetworks,
		Configuration: fmt.Sprintf(module, hasConntrackd),
		Peer:          stacks.Keepalived{Check: "true", Fall: 2, Options: keepalivedOptions}.Peer(),
		NewSession:    func(s *stacks.Site) stacks.Session { return session{s} },
		DownloadsFrom: downloadAddress,
	}
}

func startConntrackd(ctx context.Context, s *stacks.Site, n *stacks.Node) error {
	return errors.Join(
		install(ctx, s, n, "conntrackd.conf"),
		install(ctx, s, n, "override.conf"),
		install(ctx, s, n, "conntrackd-refresh.service"),
		install(ctx, s, n, "conntrackd-link.service"),
		n.Run(ctx, "systemctl enable --now "+unit),
		lab.Await(ctx, func() error { return n.Run(ctx, "sleep 0.3; systemctl is-active conntrackd-link") }))
}

// install copies a file of the recipe, with the edits that its comments require on d2.
func install(ctx context.Context, s *stacks.Site, n *stacks.Node, file string) error {
	var edits []string
	if n.Name == "d2" {
		edits = []string{"10.255.0.11", "10.255.0.12", "10.255.0.12", "10.255.0.11"}
	}
	return s.InstallExample(ctx, n, "gateway/nat/"+file, edits...)
}
