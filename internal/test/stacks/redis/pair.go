package redis

import (
	"context"
	"errors"
	"fmt"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// Pair returns a primary and a replica without Sentinel or automatic snapshots. The replica's role is not in its configuration.
func Pair() stacks.Stack {
	const restart = "systemctl restart " + unit

	restartsEmpty := stacks.WritableReplica(stacks.On("d2", "rm -f /var/lib/redis/dump.rdb; "+restart), stacks.AgentRestart().Inject)
	restartsEmpty.AgentOnly = true

	stack := Sentinel()
	stack.Name, stack.Directors = "redis-pair", 2
	stack.Configuration = fmt.Sprintf(module, "d1 = 150, d2 = 100")
	stack.Start = stacks.Steps(
		startPrimaries,
		stacks.On("d2", cli+"replicaof 192.0.2.11 6379"),
		stacks.Until(stacks.On("d2", cli+"info replication | grep master_link_status:up")))
	stack.Faults = []stacks.Fault{
		restartsEmpty,
		stacks.PromotionByRestart(unit, stacks.On("d2", cli+"save; "+restart)),
		stacks.StoppedReplication(stacks.On("d2", cli+"config set masterauth wrong; "+cli+"client kill type master")),
	}
	return stack
}

func startPrimaries(ctx context.Context, s *stacks.Site) error {
	if err := s.InstallDatabaseCertificate(ctx); err != nil {
		return err
	}

	return s.OnDirectors(func(n *stacks.Node) error {
		return errors.Join(
			n.WriteFile(ctx, "/etc/redis/redis.conf", fmt.Sprintf(serverConfig, n.Name)+`save ""`),
			n.Run(ctx, "systemctl start "+unit))
	})
}
