// Package maintenance decides when a real server may be drained, when its drain is complete, and when it may return. The action
// lvs_drain and the command lvs-agent drain share it.
package maintenance

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Server is a real server on one director.
type Server struct {
	Director string
	Client   *client.Client
	Key      spec.ServerKey
}

func (s Server) status(ctx context.Context) (spec.RealServerStatus, error) {
	object, err := s.Client.RealServers().Get(ctx, s.Key.String())
	if err != nil {
		return spec.RealServerStatus{}, err
	}
	return object.Status, nil
}

// TooFewError rejects a drain that would leave too few servers in service.
type TooFewError struct {
	Server
	Remaining int
	// Weight is what would be left of the Needed weight, if it is the quorum that rejects the drain.
	Weight, Needed int
}

func (e *TooFewError) Error() string {
	if e.Needed > 0 {
		return fmt.Sprintf("%s was not drained: a weight of %d would be left on %s, where the quorum needs %d", e.Key, e.Weight, e.Director, e.Needed)
	}
	return fmt.Sprintf("%s was not drained: only %s would accept connections on %s", e.Key, spec.Count(e.Remaining, "other server"), e.Director)
}

// CheckRemaining returns a TooFewError unless the virtual server keeps at least so many servers that take new connections, and
// its quorum, if this server adds anything to that. Those in along are drained together with this one.
func (s Server) CheckRemaining(ctx context.Context, least int, along ...spec.ServerKey) error {
	if least == 0 {
		return nil
	}

	group, err := s.Client.RealServerGroups().Get(ctx, s.Key.VirtualServer)
	if err != nil {
		return err
	}

	leaves := func(address netip.AddrPort) bool {
		return address == s.Key.Address || slices.Contains(along, spec.ServerKey{VirtualServer: s.Key.VirtualServer, Address: address})
	}
	if n := othersInService(group.Spec, group.Status, leaves); n < least {
		return &TooFewError{Server: s, Remaining: n}
	}

	service, err := s.Client.VirtualServers().Get(ctx, s.Key.VirtualServer)
	if err != nil {
		return err
	}

	needed := service.Spec.Quorum.Needed(service.Status.State == spec.ServiceUp)
	present := othersWeight(group.Spec, group.Status, func(netip.AddrPort) bool { return false })
	if weight := othersWeight(group.Spec, group.Status, leaves); weight < needed && weight < present {
		return &TooFewError{Server: s, Weight: weight, Needed: needed}
	}
	return nil
}

// othersWeight returns what the servers that stay add to the quorum. Backup servers count, because they step in below it.
func othersWeight(group spec.RealServerGroup, status spec.RealServerGroupStatus, leaves func(netip.AddrPort) bool) (total int) {
	for address, server := range status.RealServers {
		parsed, _ := netip.ParseAddrPort(address) // the agent has formatted it
		if !leaves(parsed) && server.Healthy && server.Drain == nil {
			total += configuredWeight(group, address, server)
		}
	}
	return total
}

func configuredWeight(group spec.RealServerGroup, address string, server spec.RealServerStatus) int {
	// Discovered servers are not in the group's spec, so only their weight in the kernel is known.
	if group.Discovery != nil {
		return server.Weight
	}
	return group.Servers[address].Weight
}

// othersInService counts the servers of a group that take new connections, other than those that are leaving.
func othersInService(group spec.RealServerGroup, status spec.RealServerGroupStatus, leaves func(netip.AddrPort) bool) (n int) {
	for address, server := range status.RealServers {
		parsed, _ := netip.ParseAddrPort(address) // the agent has formatted it
		available := server.Healthy && server.Drain == nil && server.Paused == ""
		idleBackup := server.Backup && server.Weight == 0
		hasWeight := configuredWeight(group, address, server) > 0 && !idleBackup
		if !leaves(parsed) && available && hasWeight {
			n++
		}
	}
	return n
}
