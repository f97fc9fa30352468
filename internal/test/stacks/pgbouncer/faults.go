package pgbouncer

import (
	"context"
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks/postgres"
)

// promotionDelay is how long a failover manager would take to decide that the primary has failed.
const promotionDelay = 3 * time.Second

func faults() []stacks.Fault {
	// Nothing promotes the replica here.
	partition := stacks.Partition(15 * time.Second)
	partition.Server = stacks.Stays

	return []stacks.Fault{
		{Name: "planned move", Inject: switchOver, Recovers: true},
		withPromotion(stacks.Crash(postgres.Unit)),
		withPromotion(stacks.Freeze(postgres.Unit)),
		stacks.Overload(postgres.Unit),
		withPromotion(stacks.PowerLoss()),
		partition,
		exhaustedPool(),
		ofPooler(stacks.Crash),
		frozenPooler(),
	}
}

func switchOver(ctx context.Context, s *stacks.Site) error {
	d1 := s.Directors[0]
	return errors.Join(
		d1.Run(ctx, "systemctl stop "+postgres.Unit),
		postgres.Promote(ctx, s),
		d1.Run(ctx, "runuser -u postgres touch "+postgres.DataDir+"/standby.signal; systemctl start "+postgres.Unit))
}

func withPromotion(f stacks.Fault) stacks.Fault {
	inject := f.Inject
	f.Inject = func(ctx context.Context, s *stacks.Site) error {
		return errors.Join(inject(ctx, s), lab.Sleep(ctx, promotionDelay), postgres.Promote(ctx, s))
	}
	return f
}

// ofPooler strikes only PgBouncer. The primary keeps its role, so no host can serve, and status must report that.
func ofPooler(fault func(unit string) stacks.Fault) stacks.Fault {
	f := fault(poolerUnit)
	f.Name, f.Server = "pooler "+f.Name, stacks.Nowhere
	return f
}

// frozenPooler looks like slow logins to the check, so the only primary keeps the VIP.
func frozenPooler() stacks.Fault {
	f := ofPooler(stacks.Freeze)
	f.Watch, f.Unverifiable, f.Mentions = stacks.BeyondFall, true, `no\s+response`
	return f
}

// exhaustedPool occupies both server connections with long transactions through the VIP. It fails if they are reset.
func exhaustedPool() stacks.Fault {
	const transaction = postgres.PSQL + "'host=" + stacks.VIP + " " + login + "' -c 'SELECT pg_sleep(10)'"

	return stacks.Fault{Name: "exhausted pool", Server: stacks.Stays, Recovers: true, Inject: func(ctx context.Context, s *stacks.Site) error {
		return s.Directors[1].Run(ctx, transaction+" & "+transaction+"; wait $!")
	}}
}
