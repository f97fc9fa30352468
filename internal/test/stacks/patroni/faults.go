package patroni

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/stacks"
)

// beyondTTL is long enough for the leader lock to expire.
const beyondTTL = 25 * time.Second

// awaitCycle returns when the leader has next renewed its lock and inspected PostgreSQL.
const awaitCycle = `bash -c "grep -q 'the leader with the lock' <(timeout 30 journalctl -f -n 0 -u ` + unit + ` 2>&1)"`

// inMidCycle strikes 1 s after a cycle of the leader. At a random time, the gap would vary by loop_wait, which is more than
// either program adds to it.
func inMidCycle(fault stacks.Fault) stacks.Fault {
	inject := fault.Inject
	fault.Inject = func(ctx context.Context, s *stacks.Site) error {
		return errors.Join(s.Directors[0].Run(ctx, awaitCycle), lab.Sleep(ctx, time.Second), inject(ctx, s))
	}
	return fault
}

func switchover() stacks.Fault {
	return stacks.Fault{Name: "planned move", Recovers: true, Inject: func(ctx context.Context, s *stacks.Site) error {
		// A new replica is no candidate until its next cycle, and patronictl exits with 0 even if it fails.
		return lab.Await(ctx, func() error {
			return s.Directors[0].Run(ctx, patronictl+"switchover --candidate d2 --force | grep Successfully")
		})
	}}
}

// patroniCrash leaves PostgreSQL running, which accepts writes even after a replica has been promoted.
func patroniCrash() stacks.Fault {
	return stacks.Fault{Name: "crash of Patroni", Mentions: "Patroni", Inject: func(ctx context.Context, s *stacks.Site) error {
		d1 := s.Directors[0]
		return errors.Join(d1.DisableRestart(ctx, unit), d1.Run(ctx, "systemctl kill --kill-whom=main --signal=KILL "+unit))
	}}
}

// postgreSQLCrash kills the server, which Patroni then restarts in place.
func postgreSQLCrash() stacks.Fault {
	return stacks.Fault{Name: "crash of PostgreSQL", Server: stacks.Stays, Recovers: true, Inject: func(ctx context.Context, s *stacks.Site) error {
		return s.Directors[0].Run(ctx, "kill -KILL $(head -1 /var/lib/postgresql/patroni/postmaster.pid)")
	}}
}

// slowRestart is a crash of PostgreSQL that outlasts the check's fall, as most do with Patroni's default loop_wait.
func slowRestart() stacks.Fault {
	const slowDown = patronictl + "edit-config --force --quiet -s loop_wait=6 -s retry_timeout=7; " + awaitCycle

	fault := inMidCycle(postgreSQLCrash())
	crash := fault.Inject
	fault.Name = "slow restart of PostgreSQL"
	fault.Inject = func(ctx context.Context, s *stacks.Site) error {
		return errors.Join(s.Directors[0].Run(ctx, slowDown), crash(ctx, s))
	}
	return fault
}

func partition() stacks.Fault {
	fault := stacks.Partition(beyondTTL)
	fault.Server = stacks.Moves
	return fault
}

// stopInPause stops Patroni on all hosts for a time, as for its upgrade.
func stopInPause(lasts time.Duration) stacks.Fault {
	return stacks.Fault{Name: "stop in pause mode", Server: stacks.Stays, Recovers: true, Inject: func(ctx context.Context, s *stacks.Site) error {
		d1 := s.Directors[0]
		everywhere := func(command string) error {
			return s.OnDirectors(func(n *stacks.Node) error { return n.Run(ctx, command) })
		}

		return errors.Join(
			d1.Run(ctx, patronictl+"pause --wait"),
			everywhere("systemctl stop "+unit),
			lab.Sleep(ctx, lasts),
			awaitPauseStatus(ctx, s),
			everywhere("systemctl start "+unit),
			lab.Await(ctx, func() error { return d1.Run(ctx, patronictl+"list | grep Leader") }),
			lab.Await(ctx, func() error { return d1.Run(ctx, patronictl+"resume --wait") }))
	}}
}

// awaitPauseStatus waits until status reports the stopped Patroni as a loss of redundancy, and not of service.
func awaitPauseStatus(ctx context.Context, s *stacks.Site) error {
	if !s.UsesAgent {
		return nil
	}

	return lab.Await(ctx, func() error {
		status := s.Directors[0].Status(ctx)
		if !strings.HasPrefix(status.Headline(), "not redundant") || !strings.Contains(status.Text, "start Patroni") {
			return fmt.Errorf("status misjudges a primary without Patroni:\n%s", status.Text)
		}
		return nil
	})
}
