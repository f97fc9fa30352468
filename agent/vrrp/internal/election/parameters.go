package election

import (
	"net/netip"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Parameters are the configuration of a virtual router (RFC 9568 §6.1).
type Parameters struct {
	// Version is 2 or 3. The rules of RFC 3768 apply to version 2.
	Version uint8
	// Primary is the source of adverts and breaks ties. It is the interface's primary IPv4 address, its link-local IPv6
	// address, or the unicast source.
	Primary netip.Addr
	// Priority is the effective priority: 1 to 254, or 255 for the owner of the addresses.
	Priority uint8
	// Interval is Advertisement_Interval.
	Interval time.Duration
	// Preempt is Preempt_Mode: a backup takes over from an active router of lower priority.
	Preempt bool
	// PreemptDelay is how long a router of lower priority may stay active.
	PreemptDelay time.Duration
	// NeedsPermit makes a preemption wait for a Permit.
	NeedsPermit bool
	// Restarting means that a hook may still be restarting a tracked service. A drop of the rival's priority then does not
	// replace the Permit.
	Restarting bool
	// FastPreempt skips the timers when a priority drops: an active router advertises it immediately, and a backup that
	// may preempt the sender waits only fastSkewTime.
	FastPreempt bool
	// DropsForFault means that the routers drop to the lowest priority in place of a fault. See Machine.Unfit.
	DropsForFault bool
	// Hold keeps a backup from becoming active, for example while the health of its real servers is unknown.
	Hold bool
	// Unheard means that the switch port may not be forwarding yet. Until an advert arrives, silence proves nothing.
	Unheard bool
	// Deaf means that the router seems to receive nothing. See Deafness.
	Deaf bool
	// MayBeFenced means that a second active router can lead to a Fault of either one. See Standoff.
	MayBeFenced bool
	// LeavesAfterPause means that a successor continues this router's connections, and has newer ones. So the addresses stay
	// there after even the shortest pause that allows a takeover.
	LeavesAfterPause bool
	// Grouped means that the instance is in a sync group, so only GroupActivate makes it active.
	Grouped bool
	// TieDelay is how long a router stays active alongside another one of equal priority and greater address. It is 0
	// outside of sync groups; see TieDelay.
	TieDelay time.Duration
	// Listening means that adverts would arrive even in fault, so that the silence there counts toward Active_Down_Timer.
	Listening bool
	// Partners is the number of other directors that the caller compares this router with. See vacancy.
	Partners int
}

// lowestPriority is the lowest priority of a router that takes part in the election. It has the greatest Skew_Time.
const lowestPriority = 1

// isOwner reports whether the router is the owner of the addresses.
func (p Parameters) isOwner() bool { return p.Priority == packet.PriorityOwner }

// SkewTime returns Skew_Time of version 3.
func SkewTime(priority uint8, activeInterval time.Duration) time.Duration {
	return spec.SkewTime(spec.VRRPv3, int(priority), activeInterval)
}

// successorTimeout is how long a router that resigns waits for a successor. It is twice the greatest Skew_Time, because the
// priority of the others is unknown.
func successorTimeout(interval time.Duration) time.Duration {
	return 2 * SkewTime(lowestPriority, interval)
}

// SkewTime returns Skew_Time of this version and priority.
func (p Parameters) SkewTime(activeInterval time.Duration) time.Duration {
	return spec.SkewTime(int(p.Version), int(p.Priority), activeInterval)
}

// fastSkewInterval takes the place of the advertisement interval in fastSkewTime.
const fastSkewInterval = 50 * time.Millisecond

// fastSkewTime is shorter for a higher priority, like Skew_Time, so that the best of several backups goes first.
func (p Parameters) fastSkewTime(activeInterval time.Duration) time.Duration {
	return SkewTime(p.Priority, min(activeInterval, fastSkewInterval))
}

// ActiveDownInterval returns Active_Down_Interval of this version and priority.
func (p Parameters) ActiveDownInterval(activeInterval time.Duration) time.Duration {
	return spec.ActiveDownInterval(int(p.Version), int(p.Priority), activeInterval)
}
