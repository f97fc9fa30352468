package forwarding

import (
	"context"
	"fmt"
	"net/netip"
	"slices"
)

// Unforwardable sends each real server a SYN the way IPVS would. It returns the first problem if no server responds the
// way a client needs, and nil if one does or cannot be probed.
// notClients is as for ProbeServers.
func (d Director) Unforwardable(ctx context.Context, notClients []netip.Addr) error {
	probes, err := d.ProbeServers(ctx, func() []netip.Addr { return notClients })

	// A server that was not probed has no problem.
	problems := RouteProblems(probes)
	if err == nil {
		problems = slices.Concat(d.VIPProblems(probes), problems)
	}

	if len(problems) == 0 || len(problems) < d.Desired.RealServers.Count() {
		return nil
	}
	return fmt.Errorf("real server %s: %s", problems[0].Object.Name, problems[0])
}
