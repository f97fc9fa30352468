package lifecycle

import (
	"context"
	"fmt"
	"time"

	"github.com/hashicorp/terraform-plugin-log/tflog"

	"github.com/lvs-director/terraform-provider-lvs/internal/client"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/ownership"
)

// vipIsGone reports whether every director has given up the VIP of a service, and nothing has taken its place. Its connections
// then cannot close. A missing VIP is not enough: no director has one during a failover between other programs either.
func vipIsGone(ctx context.Context, directors []*cluster.Director, service string) bool {
	for _, d := range directors {
		// A director that does not respond may have the VIP.
		s, err := d.FreshSnapshot(ctx)
		if err != nil || !s.VirtualServers[service].Status.AddressReleased {
			return false
		}
	}
	return true
}

// cutDrain removes the draining servers of a deleted object immediately. After a failure, the drain runs to its end.
func (r *clusterResource[Spec, State, M]) cutDrain(ctx context.Context, d *cluster.Director, key string, o ownership.Owner) {
	tflog.Info(ctx, fmt.Sprintf("ending the drain of %s %q on %s, because no director has its VIP any more", r.kind.specKind(), key, d.Name))

	// The owner protects an object that another resource has taken back.
	options := client.DeleteOptions{Owner: r.actingID(ctx, d, key, o), Drain: new(time.Duration(0))}
	if _, err := r.kind.collection(d.Client).Destroy(ctx, key, options); err != nil {
		tflog.Warn(ctx, "failed to end the drain: "+err.Error())
	}
}
