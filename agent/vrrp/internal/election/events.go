package election

import (
	"net/netip"
	"time"
)

// Event is an input of a Machine.
type Event interface{ event() }

// Startup joins the election (RFC 9568 §6.4.1). It also clears a fault.
type Startup struct{}

// Resume is sent before the first Startup. It reports that an earlier process was active until a moment ago, that the
// addresses are still on the interface, and that the other routers have not timed out yet.
type Resume struct{}

// Shutdown leaves the election. An active router sends priority 0 and releases the addresses immediately.
type Shutdown struct{}

// GracefulShutdown is a Shutdown that keeps the addresses until another router is active. That takes a backup
// Skew_Time, and packets need a director meanwhile. Without a successor the addresses are released after twice
// Skew_Time.
type GracefulShutdown struct{}

// Failover hands the active role to another router. An active router sends priority 0 and keeps the addresses until another
// one is active. Then it is a backup that does not preempt, until no other router is active or EndFailover arrives. If no
// other router takes over within twice Skew_Time, it becomes active again.
type Failover struct{}

// Yield is a Failover after which the router may preempt again. For a while, it lets every other backup go first when the
// active router resigns, so that two unfit routers do not pass the active role back and forth.
type Yield struct{}

// EndFailover allows the router to preempt again after a Failover.
type EndFailover struct{}

// GroupActivate makes a ready router active, because all members of its sync group are ready.
type GroupActivate struct{}

// GroupYield makes an active router a backup, because another member of its sync group is one. It sends priority 0.
type GroupYield struct{}

// Fault takes the router out of the election until Startup.
type Fault struct{}

// Permit allows or forbids the preemption that is under way.
type Permit struct{ Granted bool }

// Veto forbids the preemption that is under way, even if the active router's priority drops. Any Permit lifts it.
type Veto struct{}

// Reconnected reports that neighbors respond again, which may have learned the addresses from another router.
type Reconnected struct{}

// Timer reports that the deadline may have passed. It has no effect before the deadline.
type Timer struct{}

// Configure changes the parameters without leaving the state.
type Configure struct{ Parameters }

// Readvertise reports that the content of the adverts has changed. An active router makes the next one due immediately.
type Readvertise struct{}

// Advert is an advert of another router for this virtual router. It has passed all checks.
type Advert struct {
	Source   netip.Addr
	Priority uint8
	Interval time.Duration
}

// PlannedAdvert is an Advert whose priority, if it has dropped, is the result of an edit and not of a failure.
type PlannedAdvert struct{ Advert }

func (Startup) event() {}

func (Resume) event() {}

func (Shutdown) event() {}

func (GracefulShutdown) event() {}

func (Failover) event() {}

func (Yield) event() {}

func (EndFailover) event() {}

func (GroupActivate) event() {}

func (GroupYield) event() {}

func (Fault) event() {}

func (Permit) event() {}

func (Veto) event() {}

func (Reconnected) event() {}

func (Timer) event() {}

func (Configure) event() {}

func (Readvertise) event() {}

func (Advert) event() {}
