package doctor

import (
	"context"
	"fmt"
)

// Unforwardable sends each real server a SYN for its VIP, the way IPVS would. It returns the first problem if no server
// accepts it, and nil if one does or cannot be probed. It needs Desired and the interfaces in Status.Facts.
func Unforwardable(ctx context.Context, d *Director) error {
	problems, _ := serverLacksAddress().find(ctx, d.prepare(ctx)) // a server that was not probed has no problem
	if len(problems) == 0 || len(problems) < d.Desired.RealServers.Count() {
		return nil
	}
	return fmt.Errorf("real server %s: %s", problems[0].Object.Name, problems[0])
}
