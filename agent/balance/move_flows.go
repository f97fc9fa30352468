package balance

import (
	"context"
	"errors"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// A UDP sender that keeps its source port stays on a server with weight 0 for good. So at the end of a drain's wait, the server leaves
// the table. That is not stored: once the flows have moved, it may as well return with weight 0, as it does after a restart.

// MoveFlows takes a server out of the table, at most until its maintenance ends. It returns a spec.FlowsStayError, and changes
// nothing, if the flows would be dropped instead of moved.
func (b *Balancer) MoveFlows(ctx context.Context, key spec.ServerKey) error {
	if err := b.beginPass(ctx); err != nil {
		return err
	}
	err := b.vacate(key)
	b.endPass()

	if err != nil {
		return err
	}
	err = b.SyncServices(ctx, key.VirtualServer)

	// sh rehashes all clients while a server is missing, and a TCP service on the same VIP would no longer agree with it.
	if b.latestDesired().VirtualServers[key.VirtualServer].Scheduler == "sh" {
		err = errors.Join(err, b.returnVacated(context.WithoutCancel(ctx), key))
	}
	return err
}

// expiryTime lets the kernel expire the flows of a removed server, which it does in the background.
const expiryTime = 500 * time.Millisecond

func (b *Balancer) returnVacated(ctx context.Context, key spec.ServerKey) error {
	time.Sleep(expiryTime)

	if err := b.beginPass(ctx); err != nil {
		return err
	}
	b.vacated.Put(key, time.Time{}) // matches no drain
	b.endPass()
	return b.SyncServices(ctx, key.VirtualServer)
}

// vacate records that a server is to leave. The caller has begun a pass.
func (b *Balancer) vacate(key spec.ServerKey) error {
	desired := b.latestDesired()
	if desired == nil {
		return spec.FlowsStayError("the agent is still starting")
	}

	v := desired.VirtualServers[key.VirtualServer]
	drain, isDrained := desired.Drains.Get(key)
	servers := b.observed.table[KeyOf(v)].Destinations
	_, inTable := servers[key.Address]

	hasOtherServer := false
	for _, server := range servers {
		hasOtherServer = hasOtherServer || server.Weight > 0
	}
	mayExpire := b.expiresConnections() || b.mayExpireOrphans() && !b.orphans.mayReturn()

	switch {
	case !isDrained || drain.Removes():
		return spec.FlowsStayError("the server is not in maintenance")
	case !inTable:
	case b.observed.stats[KeyOf(v)].Destinations[key.Address].Connections.Active > 0:
		return spec.FlowsStayError("the server still has open connections, which would break")
	case !hasOtherServer:
		return spec.FlowsStayError("no other server is in service")
	case !mayExpire:
		return spec.FlowsStayError("the kernel would drop their packets, because the sysctl expire_nodest_conn is off: set it in " +
			"lvs_ipvs_settings, or restart the senders")
	}

	b.vacated.Put(key, drain.Since)
	return nil
}

// vacatedServers has the beginning of the drain for which each server has left the table.
type vacatedServers = spec.Servers[time.Time]

// markVacated records which servers have left the table for their maintenance, and forgets those whose maintenance has ended.
func (s states) markVacated(desired spec.Desired, vacated vacatedServers) {
	for key, since := range vacated.Clone().All() {
		if _, isCovered := desired.VirtualServers[key.VirtualServer]; !isCovered {
			continue
		}

		drain, isDrained := desired.Drains.Get(key)
		state, isKnown := s.servers.Get(key)
		state.vacated = isDrained && drain.Since.Equal(since)
		if isKnown {
			s.servers.Put(key, state)
		}
		if !state.vacated {
			vacated.Delete(key)
		}
	}
}
