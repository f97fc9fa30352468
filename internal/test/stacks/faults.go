package stacks

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// The faults in this file strike d1. A stack changes the fields in which its service differs.

// PlannedMove is a failover of the given VRRP instance by an operator.
func PlannedMove(instance string) Fault {
	return Fault{Name: "planned move", Inject: func(ctx context.Context, s *Site) error {
		if !s.UsesAgent {
			return s.Directors[0].Run(ctx, "echo 1 >"+KeepalivedFailoverFile)
		}
		return s.Directors[0].Run(ctx, "lvs-agent failover "+instance)
	}, Recovers: true}
}

// Crash kills all processes of a unit, and keeps systemd from restarting it.
func Crash(unit string) Fault {
	return Fault{Name: "crash", Inject: func(ctx context.Context, s *Site) error {
		d1 := s.Directors[0]
		return errors.Join(d1.DisableRestart(ctx, unit), d1.Signal(unit, syscall.SIGKILL))
	}}
}

// Freeze stops all processes of a unit. The kernel still accepts their connections.
func Freeze(unit string) Fault {
	return Fault{Name: "freeze", Inject: func(_ context.Context, s *Site) error {
		return s.Directors[0].Signal(unit, syscall.SIGSTOP)
	}}
}

// Overload lets a unit run for only a fifth of the time, for 15 s. It is slow but works, so the VIP must stay.
// Real load would slow down all hosts of all sites, since they share CPUs.
func Overload(unit string) Fault {
	const rounds, stopped, running = 30, 400 * time.Millisecond, 100 * time.Millisecond

	return Fault{Name: "overload", Server: Stays, Recovers: true, Inject: func(ctx context.Context, s *Site) error {
		d1 := s.Directors[0]
		for range rounds {
			err := errors.Join(
				d1.Signal(unit, syscall.SIGSTOP), lab.Sleep(ctx, stopped),
				d1.Signal(unit, syscall.SIGCONT), lab.Sleep(ctx, running))
			if err != nil {
				return err
			}
		}
		return nil
	}}
}

// PowerLoss turns the host off.
func PowerLoss() Fault {
	return Fault{Name: "power loss", Inject: func(_ context.Context, s *Site) error { return s.Directors[0].PowerOff() }}
}

// Partition separates d1 from the other servers for a time, while the router and the client still reach all of them.
func Partition(lasts time.Duration) Fault {
	return Fault{Name: "partition", SplitsBrain: true, Server: Anywhere, Recovers: true, Inject: func(ctx context.Context, s *Site) error {
		return errors.Join(s.Partition(ctx), lab.Sleep(ctx, lasts), s.Heal(ctx))
	}}
}

// DisableRestart keeps a unit down after its next exit.
func (n *Node) DisableRestart(ctx context.Context, unit string) error {
	return errors.Join(
		n.WriteFile(ctx, fmt.Sprintf("/run/systemd/system/%s.d/no-restart.conf", unit), "[Service]\nRestart=no\n"),
		n.Run(ctx, "systemctl daemon-reload"))
}

// PowerOff cuts the cables first, so that no exiting program can notify its peers.
func (n *Node) PowerOff() error { return errors.Join(n.Host.Cut(), n.cutCables(), n.Kill()) }

// PowerOn boots the host with a new network stack, which has only eth0 and the interfaces from Plug.
func (n *Node) PowerOn(ctx context.Context) error {
	return errors.Join(n.Host.Reboot(), n.Host.AddDefaultRoute(netip.MustParseAddr(RouterAddress)), n.restoreCables(), n.Boot(ctx))
}
