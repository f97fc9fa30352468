package patroni

import (
	"context"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// outsiderAddress is a member that is no director.
const outsiderAddress = "192.0.2.21"

// WithOutsider returns a pair with a third member, which has no agent and is the only one that Patroni may promote.
func WithOutsider() stacks.Stack {
	pair := cluster{directors: 2, driver: "etcd", input: withEndpoints}
	const excludeFromFailover = "echo 'tags: {nofailover: true}' >>/etc/patroni/config.yml; systemctl reload " + unit

	// No director has the new leader, so the VIP has to go within two check intervals.
	crash := inMidCycle(patroniCrash())
	crash.Watch, crash.Server = beyondTTL, stacks.Nowhere
	crash.Primary, crash.Limit = outsiderAddress, &stacks.Cost{Lost: stacks.WritesIn(2 * time.Second)}

	stack := pair.stack()
	stack.Name = "patroni-outsider"
	stack.Start = stacks.Steps(pair.start, stacks.On("d2", excludeFromFailover), pair.startOutsider)
	stack.Faults = []stacks.Fault{crash}
	return stack
}

func (c cluster) startOutsider(ctx context.Context, s *stacks.Site) error {
	n, err := s.AddNode(ctx, "outsider", outsiderAddress)
	if err != nil {
		return err
	}
	return c.startMember(ctx, n)
}
