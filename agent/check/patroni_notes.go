package check

import (
	"context"
)

// patroniNotes is what a round has learned from Patroni. It is the zero value if Patroni did not respond.
type patroniNotes struct {
	api    *patroniAPI
	member *patroniMember
	// demoted means that the server must lose its clients without waiting for fall.
	demoted bool
}

// paused reports whether Patroni is in pause mode.
func (n patroniNotes) paused() bool { return n.member != nil && n.member.Paused }

// hasLock reports whether this server has the leader lock.
func (n patroniNotes) hasLock() bool { return n.member != nil && n.member.leader }

// leads reports whether this server has the lock and can take clients.
func (n patroniNotes) leads() bool { return n.member != nil && n.member.takesClients() }

// awaitsLock reports whether Patroni responds, but this server cannot take clients as the leader.
func (n patroniNotes) awaitsLock() bool { return n.member != nil && !n.member.takesClients() }

// risksWrites reports whether Patroni could promote a replica that lacks acknowledged writes.
func (n patroniNotes) risksWrites() bool { return n.member != nil && n.member.risksWrites() }

// dcsEndpoints returns the configured members of Patroni's configuration store (DCS). Like the methods below, it requires that
// Patroni has responded.
func (n patroniNotes) dcsEndpoints() []string { return n.api.check.DCSEndpoints }

// isUnlocked reports whether Patroni sees no leader lock.
func (n patroniNotes) isUnlocked() bool { return n.member.Unlocked }

// requery queries the same Patroni again.
func (n patroniNotes) requery(ctx context.Context) (patroniNotes, error) {
	member, err := n.api.query(ctx)
	return patroniNotes{api: n.api, member: &member}, err
}

// polledLeader returns the name of the cluster's leader, or "". It sends no request unless the last one has succeeded.
func (n patroniNotes) polledLeader(ctx context.Context, cluster *clusterReader) string {
	if !cluster.readable.Load() {
		return ""
	}
	return cluster.leaderName(ctx, n.api)
}
