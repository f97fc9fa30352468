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

// pollReview prompts d1's agent 20 times a second for 15 s, with a read token.
const pollReview = `token=$(lvs-agent token create reader --scope read)
get() { curl --silent --show-error --fail --fail-early --insecure --oauth2-bearer "$token" "$@"; }
get --retry 5 --retry-all-errors https://192.0.2.11:8443/v1/review
get --rate 20/s $(printf 'https://192.0.2.11:8443/v1/review %.0s' {1..300}) &
`

// refuseChecks repeatedly refuses local logins for at most two regular rounds, which is less than fall.
const refuseChecks = `nft 'table ip lab {
  set refused { type inet_service; flags timeout; }
  chain input { type filter hook input priority 0; iif lo tcp dport @refused tcp flags == syn reject with tcp reset; }
}'
for _ in 1 2 3; do nft 'add element ip lab refused { 5432 timeout 1500ms }'; sleep 5; done
`

func polledReview() stacks.Fault {
	inject := stacks.On("d1", pollReview+refuseChecks+"wait $!")
	return stacks.Fault{Name: "polled review", AgentOnly: true, Inject: inject, Server: stacks.Undisturbed, Recovers: true}
}

// failsafe stops the replica's agent while etcd is down. Patroni keeps its leader, because that still reaches all members.
func failsafe() stacks.Fault {
	inject := stacks.Steps(
		stacks.On("d1", patronictl+"edit-config --force --quiet -s failsafe_mode=true"),
		stacks.Until(stacks.On("d1", "curl --silent 192.0.2.11:8008/failsafe | grep d2")),
		stacks.On("etcd", "systemctl stop etcd"),
		stacks.On("d2", "for _ in 1 2 3 4; do sleep 3; systemctl stop lvs-agent; sleep 3; systemctl start lvs-agent; done"),
		stacks.On("etcd", "systemctl start etcd"))

	return stacks.Fault{Name: "failsafe mode", AgentOnly: true, Inject: inject, Server: stacks.Undisturbed, Recovers: true}
}
