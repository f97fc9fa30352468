package postgres

import (
	"context"
	"fmt"
	"strings"
	"syscall"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

func faults() []stacks.Fault {
	return []stacks.Fault{
		SlowLogins(),
		changedPassword(),
		lockOut("revoked CONNECT", "REVOKE CONNECT ON DATABASE postgres FROM PUBLIC"),
		stacks.AgentRestart(),
		frozenPrimary(),
		partitionedPrimary(),
		duringSlowLogins(partitionedPrimary()),
		duringSlowLogins(promotion()),
		stacks.PromotionByRestart(Unit, stacks.On("d2", "rm "+DataDir+"/standby.signal; systemctl restart "+Unit)),
		stacks.StoppedReplication(set("d2", "primary_conninfo = 'host=192.0.2.11 user=unknown'")),
		restore(),
	}
}

// SlowLogins makes each login on d1 outlast the check's timeout, as an overload does. Open sessions keep working.
func SlowLogins() stacks.Fault {
	return stacks.Fault{
		Name: "slow logins", Inject: set("d1", "pre_auth_delay = 3"), Watch: 2 * stacks.BeyondFall,
		Server: stacks.Undisturbed, Unverifiable: true, Mentions: `reduce\s+the\s+database's\s+load`,
	}
}

func changedPassword() stacks.Fault {
	return lockOut("changed password", "ALTER USER lvs PASSWORD 'another'")
}

// lockOut has both servers reject the check, because the statement replicates.
func lockOut(name, statement string) stacks.Fault {
	return stacks.Fault{
		Name: name, Inject: execute("d1", statement), Watch: stacks.BeyondFall,
		Server: stacks.Undisturbed, Unverifiable: true, Mentions: `not\s+follow\s+its\s+promotion`,
	}
}

// Promote promotes the replica on d2.
func Promote(ctx context.Context, s *stacks.Site) error {
	return execute("d2", "SELECT pg_promote()")(ctx, s)
}

func partition(ctx context.Context, s *stacks.Site) error { return s.Partition(ctx) }
func heal(ctx context.Context, s *stacks.Site) error      { return s.Heal(ctx) }

// followTime is two check intervals, in which the VIP must follow a promotion.
const followTime = 2 * time.Second

// promotion leaves the former primary running.
func promotion() stacks.Fault {
	limit := &stacks.Cost{Gap: followTime, Lost: stacks.WritesIn(followTime)}
	return stacks.Fault{Name: "promotion", Inject: Promote, Watch: stacks.BeyondFall, Limit: limit}
}

// duringSlowLogins strikes while d1 keeps a role that it cannot verify.
func duringSlowLogins(f stacks.Fault) stacks.Fault {
	f.Name += " during slow logins"
	f.Inject = stacks.Steps(SlowLogins().Inject, stacks.Wait(stacks.BeyondFall), f.Inject)

	// keepalived would lose no writes, because it has long stopped serving.
	f.AgentOnly = true
	return f
}

// frozenPrimary thaws after its replica has been promoted. Only the write that was under way may be lost.
func frozenPrimary() stacks.Fault {
	thaw := func(_ context.Context, s *stacks.Site) error { return s.Directors[0].Signal(Unit, syscall.SIGCONT) }

	return stacks.Fault{
		Name:   "freeze and promotion",
		Inject: stacks.Steps(stacks.Freeze(Unit).Inject, stacks.Wait(stacks.BeyondFall), Promote, stacks.Wait(followTime), thaw),
		Watch:  stacks.BeyondFall, Limit: &stacks.Cost{Gap: stacks.BeyondFall + 2*followTime, Lost: 1}, Mentions: "superseded",
	}
}

// partitionedPrimary may accept writes that do not replicate until d2 announces the VIP, but none afterward.
func partitionedPrimary() stacks.Fault {
	const election = 4 * time.Second
	const untilMove = stacks.BeyondFall + followTime + election

	return stacks.Fault{
		Name: "partition and promotion", SplitsBrain: true,
		Inject: stacks.Steps(partition, stacks.Wait(stacks.BeyondFall), Promote, stacks.Wait(2*stacks.BeyondFall), heal),
		Watch:  stacks.BeyondFall, Limit: &stacks.Cost{Gap: untilMove, Lost: stacks.WritesIn(untilMove)},
	}
}

// restore deletes the promoted database, and starts again on d1 from a backup that precedes the promotion.
func restore() stacks.Fault {
	const backup, discard = DataDir + ".backup", "systemctl stop " + Unit + "; rm -r " + DataDir

	inject := stacks.Steps(
		stacks.On("d1", backUpTo(backup)),
		Promote,
		stacks.Until(stacks.On("d2", "ip address | grep "+stacks.VIP)),
		stacks.On("d2", discard),
		stacks.On("d1", discard+"; mv "+backup+" "+DataDir+"; systemctl start "+Unit),
		stacks.Wait(stacks.BeyondFall),
		unfence)

	// The backup lacks the writes from its end to the deletion.
	limit := &stacks.Cost{Lost: stacks.WritesIn(stacks.BeyondFall)}
	return stacks.Fault{
		Name: "restore and unfence", AgentOnly: true, Inject: inject, Watch: stacks.BeyondFall,
		Server: stacks.Anywhere, Limit: limit, Mentions: "not redundant",
	}
}

// unfence runs the command that status prints, while d1 cannot reach d2.
func unfence(ctx context.Context, s *stacks.Site) error {
	const command = "lvs-agent unfence database"

	status := s.Directors[0].Status(ctx)
	words := strings.Join(strings.Fields(status.Text), " ")
	if !strings.Contains(status.Headline(), "not served") || !strings.Contains(words, command) {
		return fmt.Errorf("status does not report a fence and its remedy:\n%s", status.Text)
	}
	return stacks.Steps(partition, stacks.On("d1", command), heal)(ctx, s)
}
