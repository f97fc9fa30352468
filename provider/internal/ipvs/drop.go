package ipvs

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/diagnostic"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

const (
	// vipLeaves is how long a director may take to give up a VIP that another resource of the apply removes.
	vipLeaves = 5 * time.Second
	vipPoll   = 200 * time.Millisecond
)

// mayDrop returns the check before a director is taken out of the directors of an object. It fails if the director
// would keep receiving traffic that it can no longer serve.
func mayDrop(id cluster.ObjectID) func(context.Context, *cluster.Director) error {
	return func(ctx context.Context, d *cluster.Director) error {
		departure := wait.For{
			What:      "the VIP of " + cluster.NameIn(id.Key) + " to leave",
			Directors: []string{d.Name}, Limit: vipLeaves, Poll: vipPoll,
		}
		err := departure.Until(ctx, func() (bool, error) {
			s, err := d.FreshSnapshot(ctx)
			return err == nil && !servesWith(s, d.KeyOf(id)), err
		})
		if !wait.IsTimeout(err) || ctx.Err() != nil {
			return err
		}

		return fmt.Errorf("director %s has the VIP of virtual server %q, and cannot serve it without this %s (%w). First take the "+
			"director out of the VRRP instance or anycast address, in an earlier apply or with depends_on. %s",
			d.Name, cluster.NameIn(id.Key), id.Kind, err, diagnostic.VerifyHint)
	}
}

// servesWith reports whether a director serves clients now, and needs the virtual server, group or real server with
// this key for that.
func servesWith(s *spec.Snapshot, key string) bool {
	name, address, single := strings.Cut(key, "/")
	service := s.VirtualServers[name]
	if !serving.Holds(s, service.Spec.Address) || serving.CanServe(s, name).Verdict != spec.VerdictYes {
		return false
	}

	// A virtual server or a group takes all real servers with it.
	if !single {
		return true
	}

	// The removal of a fenced server is never delayed or rejected.
	server := service.RealServers[address]
	if server.Status.Weight <= 0 || service.Spec.Fences(server.Spec) {
		return false
	}

	remaining := service.Status.LiveWeight - server.Spec.Weight
	neededToStayUp := max(1, service.Spec.Quorum.Weight-service.Spec.Quorum.Hysteresis)
	return remaining < neededToStayUp
}
