package gateway

import (
	"context"
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

const instance = "gateway-inside"

// absence lets the downloads advance beyond the TCP windows that d1 remembers.
const absence = 3 * time.Second

func plannedMove() stacks.Fault { return stacks.PlannedMove(instance) }

// crash must move nothing, because the kernel still forwards.
func crash() stacks.Fault {
	f := stacks.Crash(unit)
	f.Server, f.Mentions = stacks.Stays, `gateway-conntrackd[^-]`
	return f
}

// cutLink drops only d1's messages, so both routers keep their carrier and can still ping each other.
func cutLink() stacks.Fault {
	inject := func(ctx context.Context, s *stacks.Site) error {
		return s.Directors[1].Run(ctx, "nft add rule inet gateway input udp dport 3780 drop")
	}
	return stacks.Fault{Name: "cut replication link", Inject: inject, Server: stacks.Stays, Mentions: "conntrackd-link"}
}

// freeze lasts until systemd's watchdog has restarted conntrackd.
func freeze() stacks.Fault {
	return stacks.Fault{Name: "freeze", Server: stacks.Stays, Recovers: true, Inject: func(ctx context.Context, s *stacks.Site) error {
		if err := stacks.Freeze(unit).Inject(ctx, s); err != nil {
			return err
		}
		return lab.Await(ctx, func() error {
			return s.Directors[0].Run(ctx, "sleep 1; test $(systemctl show --value -p NRestarts "+unit+") -gt 0")
		})
	}}
}

func moveAndReturn(stack stacks.Stack) stacks.Fault {
	return roundTrip(stack, "move and return", plannedMove().Inject, func(ctx context.Context, s *stacks.Site) error {
		if !s.UsesAgent {
			return s.Directors[0].Run(ctx, "echo 0 >"+stacks.KeepalivedFailoverFile)
		}
		return s.Directors[0].Run(ctx, "lvs-agent failover --undo "+instance)
	})
}

func powerLossAndReboot(stack stacks.Stack) stacks.Fault {
	return roundTrip(stack, "power loss and reboot", stacks.PowerLoss().Inject, func(ctx context.Context, s *stacks.Site) error {
		return s.Directors[0].PowerOn(ctx)
	})
}

// roundTrip requires d2 to forward after leave, and d1 after comeBack.
func roundTrip(stack stacks.Stack, name string, leave, comeBack stacks.Step) stacks.Fault {
	return stacks.Fault{Name: name, Server: stacks.Anywhere, Recovers: true, Inject: func(ctx context.Context, s *stacks.Site) error {
		if err := leave(ctx, s); err != nil {
			return err
		}
		if err := errors.Join(stack.AwaitServer(ctx, s, "d2"), lab.Sleep(ctx, absence), comeBack(ctx, s)); err != nil {
			return err
		}
		return stack.AwaitServer(ctx, s, "d1")
	}}
}
