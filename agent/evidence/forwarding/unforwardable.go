package forwarding

import (
	"context"
	"fmt"
	"slices"
)

// Unforwardable sends each real server a SYN the way IPVS would. It returns the first problem if no server responds the
// way a client needs, and nil if one does or cannot be probed. It needs Desired and the interfaces in Status.Facts.
func Unforwardable(ctx context.Context, d *Director) error {
	d = d.prepare(ctx)
	// A server that was not probed has no problem.
	withoutAddress, _ := serverLacksAddress().find(ctx, d)
	withoutRoute, _ := serverLacksRoute().find(ctx, d)
	problems := slices.Concat(withoutAddress, withoutRoute)
	if len(problems) == 0 || len(problems) < d.Desired.RealServers.Count() {
		return nil
	}
	return fmt.Errorf("real server %s: %s", problems[0].Object.Name, problems[0])
}
