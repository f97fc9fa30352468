package probe

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"sync"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// ErrNoPatroni is in the reason of a round whose Patroni cannot be queried.
var ErrNoPatroni = errors.New("cannot query Patroni")

// patroniProbe passes if PostgreSQL works and its Patroni has the leader lock. docs/decisions/patroni.md has the design.
type patroniProbe struct {
	database databaseProbe
	api      patroniAPI
}

func (n Network) postgreSQLProbe(dial dialFunc, check spec.DatabaseCheck) kind {
	database := databaseProbe{dial, check, queryPostgreSQL}
	if check.Patroni == nil {
		return database
	}
	return patroniProbe{database, patroniAPI{dial: dial, check: *check.Patroni, listeners: n.Listeners}}
}

// Probe implements kind.
func (p patroniProbe) Probe(ctx context.Context, server netip.AddrPort) error {
	var database error
	var login sync.WaitGroup
	login.Go(func() { database = p.database.Probe(ctx, server) })

	api := p.api
	api.host = probeAddress(server, p.database.check.Address, nil).Addr()
	limited, cancel := withTimeForRivals(ctx)
	defer cancel()
	member, err := api.find(limited)
	notes := notesOf(ctx)
	if err == nil && notes.leader != nil {
		notes.leader.update(limited, notes.Cluster, &api, member)
	}
	login.Wait()

	if err == nil && member.managesOtherThan(notes.postgreSQLSystem) {
		err = fmt.Errorf("it manages another cluster, %q", oneLine(member.Patroni.Scope))
	}
	if err != nil {
		return judgeWithoutPatroni(database, fmt.Errorf("%w on port %d: %w", ErrNoPatroni, p.api.check.Port, err))
	}

	notes.patroni = Patroni{api: &api, member: &member}
	if member.leader {
		return judgeLeader(database, notes)
	}

	// A Patroni that has just started denies its lock until its first cycle, so a running primary gets the time of fall.
	notes.patroni.Demoted = !member.runsPrimary()
	return judgeFollower(database, member)
}

// withTimeForRivals reserves a third of the round, so that the partners can still be read if Patroni hangs.
func withTimeForRivals(ctx context.Context) (context.Context, context.CancelFunc) {
	deadline, limited := ctx.Deadline()
	if !limited {
		return context.WithCancel(ctx)
	}
	return WithTimeout(ctx, (time.Until(deadline) * 2 / 3).Round(10*time.Millisecond))
}

func (m patroniMember) managesOtherThan(system string) bool {
	return system != "" && m.System != "" && system != m.System
}

// judgeLeader returns the result of a server that has the lock, given that of its database.
func judgeLeader(database error, notes *Notes) error {
	// Each further write to the former primary is lost, so the VIP does not wait for the promotion.
	if isStandby(database) {
		notes.writeBlock.Store(new("it has the leader lock, but Patroni has not promoted it yet"))
		return nil
	}

	// The lock proves the role of a server that is full or rejects the login. One that hangs may block its Patroni too, so a
	// promotion elsewhere still counts.
	if e := asInconclusive(database); e != nil {
		e.HidesRole = e.TimedOut
		return *e
	}
	return database
}

// judgeFollower returns the result of a server without the lock, given that of its database.
func judgeFollower(database error, member patroniMember) error {
	hiddenPrimary := asInconclusive(database) != nil && member.runsPrimary()
	if database == nil || hiddenPrimary {
		return errors.New("the server accepts writes, but its Patroni does not have the leader lock")
	}
	return database
}

// judgeWithoutPatroni returns the result of a server whose Patroni cannot be queried, given that of its database.
func judgeWithoutPatroni(database, cause error) error {
	switch {
	case database == nil:
		// Operators stop Patroni in pause mode. If it has crashed instead, a rival soon gets the lock.
		return InconclusiveError{Reason: cause, HidesRole: true, Serves: true}
	case isStandby(database):
		// Nothing would promote this replica, so it is no standby. Like a stopped server, it casts no doubt on the primary.
		return StoppedError{Reason: cause}
	}
	return database
}
