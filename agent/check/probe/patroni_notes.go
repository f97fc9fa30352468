package probe

import (
	"context"
)

// Patroni is what a round has learned from Patroni. It is the zero value if Patroni did not respond.
type Patroni struct {
	api    *patroniAPI
	member *patroniMember
	// Demoted means that the server must lose its clients without waiting for fall.
	Demoted bool
}

// Paused reports whether Patroni is in pause mode.
func (n Patroni) Paused() bool { return n.member != nil && n.member.Paused }

// HasLock reports whether this server has the leader lock.
func (n Patroni) HasLock() bool { return n.member != nil && n.member.leader }

// Leads reports whether this server has the lock and can take clients.
func (n Patroni) Leads() bool { return n.member != nil && n.member.takesClients() }

// AwaitsLock reports whether Patroni responds, but this server cannot take clients as the leader.
func (n Patroni) AwaitsLock() bool { return n.member != nil && !n.member.takesClients() }

// RisksWrites reports whether Patroni could promote a replica that lacks acknowledged writes.
func (n Patroni) RisksWrites() bool { return n.member != nil && n.member.risksWrites() }

// DCSEndpoints returns the configured members of Patroni's configuration store (DCS). Like the methods below, it requires that
// Patroni has responded.
func (n Patroni) DCSEndpoints() []string { return n.api.check.DCSEndpoints }

// IsUnlocked reports whether Patroni sees no leader lock.
func (n Patroni) IsUnlocked() bool { return n.member.Unlocked }

// Requery queries the same Patroni again.
func (n Patroni) Requery(ctx context.Context) (Patroni, error) {
	member, err := n.api.query(ctx)
	return Patroni{api: n.api, member: &member}, err
}

// PolledLeader returns the name of the cluster's leader, or "". It sends no request unless the last one has succeeded.
func (n Patroni) PolledLeader(ctx context.Context, cluster *ClusterReader) string {
	if !cluster.readable.Load() {
		return ""
	}
	return cluster.leaderName(ctx, n.api)
}
