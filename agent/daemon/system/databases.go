package system

import (
	"context"
	"maps"
	"net/netip"
	"slices"
	"sync"

	"github.com/lvs-director/terraform-provider-lvs/agent/check"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Databases gives the checker what it needs while it cannot log in to a database on this director.
type Databases struct {
	*System

	// unclosable is logged once, because a kernel that cannot close sockets never will.
	unclosable sync.Once
}

// Rivals implements check.Config.Rivals.
func (d *Databases) Rivals(ctx context.Context, script string) (rivals []check.Rival) {
	running := d.Running()
	trackers := instancesTracking(running, script)

	others := d.Directors.Statuses(ctx)
	if len(others) == 0 && slices.ContainsFunc(trackers, d.hasOtherRouters) {
		return []check.Rival{{Name: "the database on another router", Unknown: "no other director is known"}}
	}

	for _, other := range others {
		if rival, competes := rivalOn(other, script, trackers); competes {
			rivals = append(rivals, rival)
		}
	}
	return rivals
}

// rivalOn describes the database on another director. competes is false if that director has no part in its VIPs.
func rivalOn(other spec.ClusterDirector, script string, trackers []string) (_ check.Rival, competes bool) {
	rival := check.Rival{Name: "the database on " + other.Name}
	if other.Status == nil {
		rival.Unknown = "its agent cannot be queried: " + other.Error
		return rival, true
	}

	if status, runs := other.Status.CheckScripts[script]; runs {
		rival.Healthy, rival.Check = status.Passing, status.Check
		rival.WasPrimary = status.Lineage.Last.Process != "" && !status.Lineage.Last.Replica

		// A superseded database passes its check, but has not gained the role.
		return rival, status.SupersededBy == ""
	}

	rival.Unknown = "it does not run this check script"
	sharesInstance := slices.ContainsFunc(trackers, func(instance string) bool {
		_, has := other.Status.VRRPInstances[instance]
		return has
	})
	return rival, sharesInstance
}

// hasOtherRouters reports whether an instance is known to have a peer, such as keepalived.
func (d *Databases) hasOtherRouters(instance string) bool {
	status, _ := d.Engine.InstanceStatus(instance)
	return status.AdvertsReceived > 0 || len(d.Running().VRRPInstances[instance].UnicastPeers) > 0
}

func instancesTracking(d spec.Desired, script string) (names []string) {
	for _, name := range slices.Sorted(maps.Keys(d.VRRPInstances)) {
		if _, tracks := d.VRRPInstances[name].TrackScripts[script]; tracks {
			names = append(names, name)
		}
	}
	return names
}

// CloseStranded implements check.Config.LocalFull. Once a VIP has left, the closes of its clients no longer arrive. Their
// sessions would keep the database full for hours, and so keep the VIP from returning.
func (d *Databases) CloseStranded(port uint16) {
	var stranded []netip.AddrPort
	for vip := range d.Inactive() {
		// A director that is also a real server keeps the VIP on its loopback interface, and its sessions work.
		if !d.Host.IsLocal(vip) {
			stranded = append(stranded, netip.AddrPortFrom(vip, port))
		}
	}
	if len(stranded) == 0 {
		return
	}

	closed, err := d.Host.CloseSockets(stranded)
	if closed > 0 {
		d.Log.Warn("closed the sessions of a full database whose VIP has left", "connections", closed)
	}
	if err != nil {
		d.unclosable.Do(func() {
			d.Log.Warn("cannot close the sessions of a full database whose VIP has left", "error", err,
				"remedy", "end those sessions, and shorten the database's TCP keepalive time")
		})
	}
}
