package vipmove

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/goroutine"
	"github.com/lvs-director/terraform-provider-lvs/internal/serving"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/cluster"
	"github.com/lvs-director/terraform-provider-lvs/provider/internal/wait"
)

const (
	// arrivalMargin is added to the length of an election, for first checks and BGP sessions.
	arrivalMargin = 30 * time.Second
	arrivalPoll   = 200 * time.Millisecond
)

// awaitArrival waits until the new objects serve these addresses as well as the old ones do.
func awaitArrival(ctx context.Context, c *cluster.Cluster, moves []move) error {
	if len(moves) == 0 {
		return nil
	}

	a := &arrival{cluster: c, began: time.Now(), pending: moves}
	if !a.read(ctx) {
		return context.Cause(ctx)
	}

	// Each address in turn is the one that the log names. The limits of all count from the same beginning.
	for len(a.pending) > 0 {
		m := a.pending[0]
		err := a.awaitFirst(ctx)
		if err == nil {
			continue
		}

		if isOverdue := ctx.Err() == nil; isOverdue && !c.Verify {
			return nil
		}
		return fmt.Errorf("%s stays in %s %q, because %s %q does not serve it: %s (%w). Fix that, or revert the move, and apply again",
			m.Address, m.From.Kind, m.From.Name, m.To.Kind, m.To.Name, notArrived(a.now, m.VIPMove), err)
	}
	return nil
}

// arrival is the progress of one awaitArrival.
type arrival struct {
	cluster *cluster.Cluster
	began   time.Time
	// now is the last complete read, and pending has the moves that no read has shown to be complete.
	now     serving.Cluster
	pending []move
}

// read updates the progress, unless the context has ended.
func (a *arrival) read(ctx context.Context) (ok bool) {
	now := serving.Cluster(a.cluster.CurrentSnapshots(ctx))
	if ctx.Err() != nil {
		return false
	}

	a.now = now
	a.pending = slices.DeleteFunc(slices.Clone(a.pending), func(m move) bool { return notArrived(now, m.VIPMove) == "" })
	return true
}

// awaitFirst waits until the first pending move is complete. Its only error is a wait.TimeoutError.
func (a *arrival) awaitFirst(ctx context.Context) error {
	m := a.pending[0]

	// A director that responds only later may have a longer election.
	left := func() time.Duration { return electionTime(a.now, m.To) + arrivalMargin - time.Since(a.began) }
	hasArrived := func() (bool, error) { return len(a.pending) == 0 || a.pending[0] != m, nil }

	served := wait.For{What: fmt.Sprintf("%s to serve %s", m.To, m.Address), Directors: having(a.now, m.To), Limit: left()}
	return served.UntilWith(ctx, hasArrived, func() bool { return left() >= 0 && goroutine.Sleep(ctx, arrivalPoll) && a.read(ctx) })
}

// having returns the directors that have a VRRP instance or an anycast address.
func having(c serving.Cluster, object spec.Subject) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(c)), func(d string) bool {
		_, exists := c[d].VRRPInstances[object.Name]
		if object.Kind == spec.KindAnycastAddress {
			_, exists = c[d].AnycastAddresses[object.Name]
		}
		return !exists
	})
}

// notArrived returns what clients would lose if the old object gave up the address now, or "".
func notArrived(c serving.Cluster, m spec.VIPMove) string {
	if len(c) == 0 {
		return "no director responds"
	}

	before, _ := holders(c, m.From, m.Address)
	after, reason := holders(c, m.To, m.Address)
	mayBeServed := len(before) > 0 || hasBackup(c, m.From, m.Address)
	if mayBeServed && len(after) == 0 {
		return cmp.Or(reason, "no reachable director has it")
	}

	for _, from := range before {
		for _, to := range after {
			// Clients lose nothing on a director that already receives the traffic.
			if slices.Contains(before, to) {
				continue
			}
			if service := serving.Lost(c[from], c[to], serving.ServicesOn(c[from], []netip.Addr{m.Address})); service != "" {
				return fmt.Sprintf("director %s cannot serve virtual server %q", to, service)
			}
		}
	}
	return ""
}

// hasBackup reports whether a director is the backup for an address of an instance. A director that does not respond may
// then hold it, or the backup may be about to take over.
func hasBackup(c serving.Cluster, object spec.Subject, vip netip.Addr) bool {
	if object.Kind != spec.KindVRRPInstance {
		return false
	}

	for _, s := range c {
		instance := s.VRRPInstances[object.Name]
		if instance.Status.State == spec.InstanceBackup && slices.Contains(instance.Spec.VIPs(), vip) {
			return true
		}
	}
	return false
}

// holders returns the directors that receive the traffic of an address through an object, and the state of another one.
func holders(c serving.Cluster, object spec.Subject, vip netip.Addr) (directors []string, other string) {
	for _, d := range slices.Sorted(maps.Keys(c)) {
		var vips []netip.Addr
		var serves bool
		var state string
		if object.Kind == spec.KindAnycastAddress {
			anycast := c[d].AnycastAddresses[object.Name]
			vips = anycast.Spec.Addresses
			serves = anycast.Status.State.Serves()
			state = anycast.Status.Summary()
		} else {
			instance := c[d].VRRPInstances[object.Name]
			vips = instance.Spec.VIPs()
			serves = instance.Status.State == spec.InstanceActive
			state = cmp.Or(instance.Status.Reason, "it is "+string(instance.Status.State))
		}

		if !slices.Contains(vips, vip) {
			continue
		}
		if serves {
			directors = append(directors, d)
		} else {
			other = "on " + d + ", " + state
		}
	}
	return directors, other
}

// electionTime returns how long a new VRRP instance can take to become active.
func electionTime(c serving.Cluster, object spec.Subject) (longest time.Duration) {
	const lowestPriority = 1
	for _, s := range c {
		if v, exists := s.VRRPInstances[object.Name]; exists && object.Kind == spec.KindVRRPInstance {
			longest = max(longest, spec.ActiveDownInterval(v.Spec.Version, lowestPriority, v.Spec.AdvertisementInterval.Std()))
		}
	}
	return longest
}
