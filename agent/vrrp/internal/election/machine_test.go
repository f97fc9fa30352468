package election

import (
	"encoding/binary"
	"fmt"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

const (
	second = time.Second
	ms     = time.Millisecond
)

func addr(s string) netip.Addr { return netip.MustParseAddr(s) }

// own has the address 192.0.2.127: compared as signed bytes, 192.0.2.128 would be lower.
func own(priority uint8) Parameters {
	return Parameters{
		Version:  packet.Version3,
		Primary:  addr("192.0.2.127"),
		Priority: priority,
		Interval: second,
		Preempt:  true,
	}
}

// from returns an advert of another router.
func from(source string, priority uint8, interval time.Duration) Advert {
	return Advert{Source: addr(source), Priority: priority, Interval: interval}
}

// peer returns an advert of a router with a greater address.
func peer(priority uint8) Advert { return from("192.0.2.128", priority, second) }

func backup(t *testing.T, p Parameters) *Machine {
	t.Helper()
	m := NewMachine(p)
	expect(t, m, 0, Startup{})
	expectState(t, m, spec.InstanceBackup, activeDownInterval(p.Priority, p.Interval))
	return m
}

// active returns an active state machine, and the time at which it became active.
func active(t *testing.T, p Parameters) (*Machine, time.Duration) {
	t.Helper()
	m := backup(t, p)
	at, _ := m.Deadline()
	expect(t, m, at, Timer{}, SendAdvert{p.Priority}, Acquire{})
	expectState(t, m, spec.InstanceActive, at+p.Interval)
	return m, at
}

// expect steps the state machine and compares the actions.
func expect(t *testing.T, m *Machine, now time.Duration, ev Event, want ...Action) {
	t.Helper()
	got := append([]Action(nil), m.Step(now, ev)...)
	if diff := cmp.Diff(want, got); diff != "" {
		t.Fatalf("%T at %s: actions (-want +got):\n%s", ev, now, diff)
	}
}

// never means that there is no deadline.
const never time.Duration = -1

func expectState(t *testing.T, m *Machine, state spec.InstanceState, deadline time.Duration) {
	t.Helper()
	got, pending := m.Deadline()
	if !pending {
		got = never
	}
	if m.State() != state || got != deadline {
		t.Fatalf("%s until %s, want %s until %s", m.State(), got, state, deadline)
	}
}

func TestMachine_40_OwnerIsActiveAtStartup(t *testing.T) {
	t.Parallel()
	m := NewMachine(own(255))
	expectState(t, m, spec.InstanceInitialize, never)
	expect(t, m, 5*second, Startup{}, SendAdvert{255}, Acquire{})
	expectState(t, m, spec.InstanceActive, 6*second)
}

func TestMachine_41_OthersListenAtStartup(t *testing.T) {
	t.Parallel()
	m := NewMachine(own(100))
	expect(t, m, 5*second, Startup{})
	expectState(t, m, spec.InstanceBackup, 5*second+3*second+609375*time.Microsecond)
	expect(t, m, 6*second, Startup{}) // a repeated Startup has no effect
	expectState(t, m, spec.InstanceBackup, 5*second+3*second+609375*time.Microsecond)
}

func TestMachine_46_BackupShutsDownWithoutAnAdvert(t *testing.T) {
	t.Parallel()
	for _, ev := range []Event{Shutdown{}, GracefulShutdown{}} {
		m := backup(t, own(100))
		expect(t, m, second, ev)
		expectState(t, m, spec.InstanceInitialize, never)
	}
}

func TestMachine_47_SendsTheAdvertBeforeAddingAddresses(t *testing.T) {
	t.Parallel()
	m := backup(t, own(100))
	at, _ := m.Deadline()
	expect(t, m, at-1, Timer{})
	expect(t, m, at, Timer{}, SendAdvert{100}, Acquire{})
	expectState(t, m, spec.InstanceActive, at+second)
	if m.ActiveRouter() != own(100).Primary {
		t.Errorf("active router %s", m.ActiveRouter())
	}
}

func TestMachine_48_PriorityZeroSetsSkewTime(t *testing.T) {
	t.Parallel()
	m := backup(t, own(100))
	expect(t, m, second, peer(200))
	expect(t, m, 2*second, peer(0))
	expectState(t, m, spec.InstanceBackup, 2*second+609375*time.Microsecond)
}

func TestMachine_48_SkewTimeIsOfTheActiveRoutersInterval(t *testing.T) {
	t.Parallel()
	m := backup(t, own(128))
	expect(t, m, second, from("192.0.2.128", 200, 100*ms))
	expect(t, m, second, from("192.0.2.128", 0, 100*ms))
	expectState(t, m, spec.InstanceBackup, second+50*ms)
}

func TestMachine_49_AdvertOfHigherPrioritySetsTheTimerByItsInterval(t *testing.T) {
	t.Parallel()
	m := backup(t, own(128))
	expect(t, m, second, from("192.0.2.128", 129, 200*ms))
	expectState(t, m, spec.InstanceBackup, second+3*200*ms+100*ms)
	if m.ActiveRouter() != addr("192.0.2.128") {
		t.Errorf("active router %s", m.ActiveRouter())
	}
}

func TestMachine_50_WithoutPreemptAnyAdvertSetsTheTimer(t *testing.T) {
	t.Parallel()
	p := own(200)
	p.Preempt = false
	m := backup(t, p)
	expect(t, m, second, peer(1))
	expectState(t, m, spec.InstanceBackup, second+activeDownInterval(200, second))
}

func TestMachine_50_WithoutPreemptALeavingRouterIsReplaced(t *testing.T) {
	t.Parallel()
	p := own(200)
	p.Preempt = false
	m := backup(t, p)
	expect(t, m, second, peer(1))
	expect(t, m, 2*second, peer(0))
	expect(t, m, 2*second+SkewTime(200, second), Timer{}, SendAdvert{200}, Acquire{})
}

func delayed(delay time.Duration) Parameters {
	p := own(200)
	p.PreemptDelay = delay
	return p
}

func TestMachine_51_PreemptDelayBeginsWithTheFirstLowerAdvert(t *testing.T) {
	t.Parallel()
	m := backup(t, delayed(10*second))
	down := activeDownInterval(200, second)
	first := 2 * second
	for now := first; now < first+10*second; now += second {
		expect(t, m, now, peer(100))
		expectState(t, m, spec.InstanceBackup, now+down)
	}
	last := first + 9*second
	for now := first + 10*second; now < last+down; now += 100 * ms {
		expect(t, m, now, peer(100)) // preempt_delay is over
		expectState(t, m, spec.InstanceBackup, last+down)
	}
	expect(t, m, last+down, Timer{}, SendAdvert{200}, Acquire{})
}

func TestMachine_51_PreemptDelayIsCancelledByAnAdvertNotBelowOurs(t *testing.T) {
	t.Parallel()
	for _, priority := range []uint8{200, 201} {
		m := backup(t, delayed(3*second))
		down := activeDownInterval(200, second)
		expect(t, m, second, peer(100))
		expect(t, m, 2*second, peer(priority))
		expect(t, m, 5*second, peer(100)) // the first one again
		expectState(t, m, spec.InstanceBackup, 5*second+down)
		expect(t, m, 8*second-1, peer(100))
		expectState(t, m, spec.InstanceBackup, 8*second-1+down)
		expect(t, m, 8*second, peer(100))
		expectState(t, m, spec.InstanceBackup, 8*second-1+down)
	}
}

func TestMachine_51_PreemptDelayEndsWhenTheActiveRouterLeaves(t *testing.T) {
	t.Parallel()
	m := backup(t, delayed(time.Hour))
	expect(t, m, second, peer(100))
	expect(t, m, 2*second, peer(0))
	expect(t, m, 2*second+SkewTime(200, second), Timer{}, SendAdvert{200}, Acquire{})
	// The delay begins again.
	expect(t, m, 3*second, Shutdown{}, SendAdvert{0}, Release{})
	expect(t, m, time.Hour+4*second, Startup{})
	expect(t, m, time.Hour+5*second, peer(100))
	expectState(t, m, spec.InstanceBackup, time.Hour+5*second+activeDownInterval(200, second))
}

func TestMachine_51_RemovedPreemptDelayHasNoEffect(t *testing.T) {
	t.Parallel()
	m := backup(t, delayed(time.Hour))
	expect(t, m, second, peer(100))
	expect(t, m, 2*second, Configure{own(200)})
	expect(t, m, 2*second, peer(100))
	expectState(t, m, spec.InstanceBackup, second+activeDownInterval(200, second))
}

func TestMachine_51_PreemptLetsTheTimerRunOut(t *testing.T) {
	t.Parallel()
	m := backup(t, own(200))
	old, _ := m.Deadline()
	for now := ms; now < old; now += 100 * ms {
		expect(t, m, now, peer(199))
		expectState(t, m, spec.InstanceBackup, old)
	}
	expect(t, m, old, Timer{}, SendAdvert{200}, Acquire{})
}

func TestMachine_52_EqualPriorityInBackupSetsTheTimer(t *testing.T) {
	t.Parallel()
	for _, source := range []string{"192.0.2.1", "192.0.2.128"} {
		m := backup(t, own(100))
		expect(t, m, second, from(source, 100, second))
		expectState(t, m, spec.InstanceBackup, second+activeDownInterval(100, second))
	}
}

func TestMachine_53_OwnerAlwaysPreempts(t *testing.T) {
	t.Parallel()
	p := own(255)
	p.Preempt, p.PreemptDelay = false, time.Hour
	m := NewMachine(p)
	m.Step(0, Startup{})
	m.Step(0, peer(255)) // of another owner, with a greater address
	old := activeDownInterval(255, second)
	expectState(t, m, spec.InstanceBackup, old)
	expect(t, m, second, peer(254))
	expectState(t, m, spec.InstanceBackup, old)
}

func TestMachine_54_BackupFollowsTheActiveRoutersInterval(t *testing.T) {
	t.Parallel()
	m := backup(t, own(100))
	now := time.Duration(0)
	for _, interval := range []time.Duration{second, 100 * ms, 3 * second} {
		for range 5 {
			now += interval
			expect(t, m, now, Timer{})
			expect(t, m, now, from("192.0.2.128", 200, interval))
			expectState(t, m, spec.InstanceBackup, now+activeDownInterval(100, interval))
		}
	}
}

func TestMachine_55_LateAdvertDoesNotDelayTheNext(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(100))
	for i := range 10 {
		due := at + time.Duration(i+1)*second
		expect(t, m, due+30*ms, Timer{}, SendAdvert{100}) // late, without effect on the next one
		expectState(t, m, spec.InstanceActive, due+second)
	}
}

func TestMachine_55_MissedAdvertsAreNotSentLater(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(100))
	expect(t, m, at+3*second+500*ms, Timer{}, SendAdvert{100})
	expectState(t, m, spec.InstanceActive, at+4*second+500*ms)
}

func TestMachine_56_ShutdownSendsPriorityZeroBeforeReleasingAddresses(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(100))
	expect(t, m, at+ms, Shutdown{}, SendAdvert{0}, Release{})
	expectState(t, m, spec.InstanceInitialize, never)
}

func TestMachine_56_GracefulShutdownKeepsAddressesUntilAnotherIsActive(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(128))
	expect(t, m, at, GracefulShutdown{}, SendAdvert{0})
	expectState(t, m, spec.InstanceInitialize, at+successorTimeout(second))
	expect(t, m, at+ms, peer(0)) // the other router leaves, too
	expect(t, m, at+2*ms, peer(1), ReleaseAfterTakeover{})
	expectState(t, m, spec.InstanceInitialize, never)
	expect(t, m, at+10*second, Timer{})
}

func TestMachine_56_GracefulShutdownReleasesAddressesWithoutASuccessor(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(128))
	expect(t, m, at, GracefulShutdown{}, SendAdvert{0})
	expect(t, m, at+SkewTime(1, second)+ms, Timer{}) // the greatest Skew_Time
	expect(t, m, at+successorTimeout(second), Timer{}, Release{})
	expectState(t, m, spec.InstanceInitialize, never)
}

func TestMachine_56_GracefulShutdownHasATimeLimit(t *testing.T) {
	t.Parallel()
	p := own(1)
	p.Interval = 40 * second
	m, at := active(t, p)
	expect(t, m, at, GracefulShutdown{}, SendAdvert{0})
	expectState(t, m, spec.InstanceInitialize, at+maxShutdownWait)
}

func TestMachine_FailoverKeepsAddressesUntilAnotherIsActive(t *testing.T) {
	t.Parallel()
	for _, priority := range []uint8{1, 200, 255} {
		m := NewMachine(own(priority))
		m.Step(0, Startup{})
		at, _ := m.Deadline()
		m.Step(at, Timer{})
		expect(t, m, at, Failover{}, SendAdvert{0})
		expectState(t, m, spec.InstanceInitialize, at+successorTimeout(second))
		expect(t, m, at+ms, Startup{}) // a repeated Startup has no effect
		expect(t, m, at+2*ms, Failover{})
		expect(t, m, at+3*ms, peer(0))
		expect(t, m, at+4*ms, Configure{own(priority)})
		expectState(t, m, spec.InstanceInitialize, at+successorTimeout(second))
		expect(t, m, at+600*ms, peer(1), ReleaseAfterTakeover{})
		down := activeDownInterval(priority, second)
		for now := at + 600*ms; now < at+time.Minute; now += second {
			expect(t, m, now, peer(1)) // it does not preempt, regardless of the priority
			expectState(t, m, spec.InstanceBackup, now+down)
		}
		if m.FailingOver() || !m.FailedOver() {
			t.Errorf("failing over %t, aside %t", m.FailingOver(), m.FailedOver())
		}
	}
}

// afterFailover returns a state machine after a Failover to the peer, and the time of the peer's last advert.
func afterFailover(t *testing.T, p Parameters) (*Machine, time.Duration) {
	t.Helper()
	m, at := active(t, p)
	expect(t, m, at, Failover{}, SendAdvert{0})
	expect(t, m, at, peer(100), ReleaseAfterTakeover{})
	return m, at
}

func TestMachine_FailoverEndsWhenTheOtherRouterLeaves(t *testing.T) {
	t.Parallel()
	m, at := afterFailover(t, own(200))
	expect(t, m, at+second, peer(0))
	expect(t, m, at+second+SkewTime(200, second), Timer{}, SendAdvert{200}, Acquire{})
	if m.FailedOver() {
		t.Error("it stays aside")
	}
	m, at = afterFailover(t, own(200))
	expect(t, m, at+activeDownInterval(200, second), Timer{}, SendAdvert{200}, Acquire{})
}

func TestMachine_EndFailoverAllowsPreemption(t *testing.T) {
	t.Parallel()
	m, at := afterFailover(t, own(200))
	expect(t, m, at+second, EndFailover{})
	expect(t, m, at+second, peer(100))
	expectState(t, m, spec.InstanceBackup, at+activeDownInterval(200, second))
}

func TestMachine_BecomesActiveAgainWithoutASuccessor(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(200))
	expect(t, m, at, Failover{}, SendAdvert{0})
	at += successorTimeout(second)
	expect(t, m, at-1, Timer{})
	expect(t, m, at, Timer{}, SendAdvert{200}, Announce{})
	expectState(t, m, spec.InstanceActive, at+second)
	if m.FailingOver() || m.FailedOver() {
		t.Errorf("failing over %t, aside %t", m.FailingOver(), m.FailedOver())
	}
}

func TestMachine_FailoverRemainsAfterAFault(t *testing.T) {
	t.Parallel()
	m, at := afterFailover(t, own(255-1))
	expect(t, m, at, Fault{})
	expect(t, m, at+second, Configure{own(255)})
	expect(t, m, at+2*second, Startup{})
	expect(t, m, at+2*second, peer(100))
	expectState(t, m, spec.InstanceBackup, at+2*second+activeDownInterval(255, second))
}

func TestMachine_BackupDoesNotPreemptAfterAFailover(t *testing.T) {
	t.Parallel()
	m := backup(t, own(200))
	expect(t, m, second, Failover{})
	expect(t, m, 2*second, peer(100))
	expectState(t, m, spec.InstanceBackup, 2*second+activeDownInterval(200, second))
}

func TestMachine_ShutdownOrFaultEndsAFailover(t *testing.T) {
	t.Parallel()
	p := own(200)
	p.Interval = 40 * second
	t.Run("fault", func(t *testing.T) {
		t.Parallel()
		m, at := active(t, p)
		expect(t, m, at, Failover{}, SendAdvert{0})
		expect(t, m, at+ms, Fault{}, Release{})
		expectState(t, m, spec.InstanceFault, never)
	})
	t.Run("shutdown", func(t *testing.T) {
		t.Parallel()
		m, at := active(t, p)
		expect(t, m, at, Failover{}, SendAdvert{0})
		expect(t, m, at+ms, Shutdown{}, Release{})
		expectState(t, m, spec.InstanceInitialize, never)
	})
	t.Run("the end of the process", func(t *testing.T) {
		t.Parallel()
		m, at := active(t, p)
		expect(t, m, at, Failover{}, SendAdvert{0})
		expect(t, m, at+ms, GracefulShutdown{})
		expectState(t, m, spec.InstanceInitialize, at+ms+maxShutdownWait)
		expect(t, m, at+ms+maxShutdownWait, Timer{}, Release{})
		expectState(t, m, spec.InstanceInitialize, never)
	})
	t.Run("a long sleep", func(t *testing.T) {
		t.Parallel()
		m, at := active(t, p)
		expect(t, m, at, Failover{}, SendAdvert{0})
		late := at + successorTimeout(p.Interval) + activeDownInterval(200, p.Interval) + 1
		expect(t, m, late, Timer{}, Release{})
		expectState(t, m, spec.InstanceBackup, late+activeDownInterval(200, p.Interval))
	})
}

func grouped(priority uint8) Parameters {
	p := own(priority)
	p.Grouped = true
	return p
}

func TestMachine_SyncGroupMemberWaitsForTheGroup(t *testing.T) {
	t.Parallel()
	m := backup(t, grouped(200))
	at, _ := m.Deadline()
	down := activeDownInterval(200, second)
	expect(t, m, at-1, GroupActivate{}) // not ready
	expect(t, m, at, Timer{})
	expectState(t, m, spec.InstanceBackup, at+down)
	if !m.Ready() || m.Following() {
		t.Errorf("ready %t, following %t", m.Ready(), m.Following())
	}
	expect(t, m, at+second, peer(199)) // without the group it would preempt that router
	if !m.Ready() {
		t.Error("an advert that is discarded made it unready")
	}
	expect(t, m, at+2*second, peer(200))
	if m.Ready() || !m.Following() {
		t.Errorf("under an active router: ready %t, following %t", m.Ready(), m.Following())
	}
	expect(t, m, at+3*second, peer(0))
	at += 3*second + SkewTime(200, second)
	expect(t, m, at, Timer{})
	expect(t, m, at+down, Timer{}) // it still waits for the group
	expect(t, m, at+down, GroupActivate{}, SendAdvert{200}, Acquire{})
	expect(t, m, at+down, GroupActivate{})
	expect(t, m, at+down+ms, GroupYield{}, SendAdvert{0}, ReleaseAfterTakeover{})
	expectState(t, m, spec.InstanceBackup, at+down+ms+down)
	if m.Ready() || m.Following() {
		t.Errorf("after yielding: ready %t, following %t", m.Ready(), m.Following())
	}
}

func TestMachine_DoesNotWaitAfterLeavingTheSyncGroup(t *testing.T) {
	t.Parallel()
	m := backup(t, grouped(200))
	at, _ := m.Deadline()
	expect(t, m, at, Timer{})
	expect(t, m, at+ms, Configure{own(200)})
	expectState(t, m, spec.InstanceBackup, at+ms)
	expect(t, m, at+ms, Timer{}, SendAdvert{200}, Acquire{})
}

func TestMachine_OwnerInASyncGroupIsReadyAtStartup(t *testing.T) {
	t.Parallel()
	m := NewMachine(grouped(255))
	expect(t, m, second, Startup{})
	if !m.Ready() {
		t.Error("it is not ready")
	}
	expect(t, m, second, GroupActivate{}, SendAdvert{255}, Acquire{})
}

func TestMachine_HoldKeepsABackupFromBecomingActive(t *testing.T) {
	t.Parallel()
	for _, priority := range []uint8{200, 255} {
		p := own(priority)
		p.Hold = true
		down := activeDownInterval(priority, second)
		t.Run("nobody is active", func(t *testing.T) {
			t.Parallel()
			m := NewMachine(p)
			expect(t, m, 0, Startup{})
			expect(t, m, down, Timer{})
			expect(t, m, down, GroupActivate{})
			if m.Ready() {
				t.Error("it is ready for its group")
			}
			expect(t, m, down+ms, Configure{own(priority)})
			expect(t, m, down+ms, Timer{}, SendAdvert{priority}, Acquire{})
		})
		t.Run("one of lower priority is", func(t *testing.T) {
			t.Parallel()
			m := NewMachine(p)
			expect(t, m, 0, Startup{})
			for now := second; now <= 5*second; now += second {
				expect(t, m, now, peer(100))
				expectState(t, m, spec.InstanceBackup, now+down)
			}
			expect(t, m, 5*second+ms, Configure{own(priority)})
			expect(t, m, 6*second, peer(100))
			expect(t, m, 5*second+down, Timer{}, SendAdvert{priority}, Acquire{})
		})
	}
}

func TestMachine_57_PriorityZeroGetsAnImmediateResponse(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(100))
	expect(t, m, at+300*ms, peer(0), SendAdvert{100}, Announce{}) // two routers were active for a while
	expectState(t, m, spec.InstanceActive, at+300*ms+second)
}

func TestMachine_58_YieldsToAHigherPriority(t *testing.T) {
	t.Parallel()
	for _, preempt := range []bool{true, false} {
		p := own(100)
		p.Preempt = preempt
		m, at := active(t, p)
		expect(t, m, at+ms, from("192.0.2.1", 101, 200*ms), SendAdvert{100}, ReleaseAfterTakeover{})
		expectState(t, m, spec.InstanceBackup, at+ms+activeDownInterval(100, 200*ms))
		if m.ActiveRouter() != addr("192.0.2.1") {
			t.Errorf("active router %s", m.ActiveRouter())
		}
	}
}

func TestMachine_59_GreaterAddressWinsATie(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(100))
	expect(t, m, at+ms, from("192.0.2.126", 100, second), SendAdvert{100})
	expect(t, m, at+2*ms, from("192.0.2.200", 100, second), SendAdvert{100}, ReleaseAfterTakeover{})
	expectState(t, m, spec.InstanceBackup, at+2*ms+activeDownInterval(100, second))
}

func TestMachine_60_AddressesAreComparedUnsigned(t *testing.T) {
	t.Parallel()
	for source, greater := range map[string]bool{"192.0.2.128": true, "192.0.2.126": false, "10.255.255.255": false, "224.0.0.1": true} {
		m, at := active(t, own(100))
		m.Step(at+ms, from(source, 100, second))
		if yielded := m.State() == spec.InstanceBackup; yielded != greater {
			t.Errorf("192.0.2.127 yields to %s: %t, want %t", source, yielded, greater)
		}
	}
}

func TestMachine_59_FirstMemberOfASyncGroupDecidesATie(t *testing.T) {
	t.Parallel()
	p := own(100)
	p.TieDelay = 3 * second
	m, at := active(t, p)
	equal := peer(100)
	expect(t, m, at+ms, equal)
	expect(t, m, at+second, Timer{}, SendAdvert{100})
	expect(t, m, at+2*second, Timer{}, SendAdvert{100})
	expect(t, m, at+2*second+ms, equal)
	// After a silence longer than Active_Down_Interval, a new tie begins.
	for i := 3; i <= 6; i++ {
		expect(t, m, at+time.Duration(i)*second, Timer{}, SendAdvert{100})
	}
	expect(t, m, at+6*second+2*ms, equal)
	expect(t, m, at+7*second, Timer{}, SendAdvert{100})
	expect(t, m, at+8*second, Timer{}, SendAdvert{100})
	expect(t, m, at+9*second, equal)
	expectState(t, m, spec.InstanceActive, at+9*second)
	expect(t, m, at+9*second+2*ms, equal, SendAdvert{100}, ReleaseAfterTakeover{})
	expectState(t, m, spec.InstanceBackup, at+9*second+2*ms+activeDownInterval(100, second))
}

func TestMachine_59_TieDelayDoesNotApplyToAHigherPriority(t *testing.T) {
	t.Parallel()
	p := own(100)
	p.TieDelay = 3 * second
	m, at := active(t, p)
	expect(t, m, at+ms, peer(101), SendAdvert{100}, ReleaseAfterTakeover{})
}

func TestMachine_61_LosingAdvertGetsAnImmediateResponse(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(100))
	expect(t, m, at+300*ms, peer(99), SendAdvert{100}, Announce{})
	expectState(t, m, spec.InstanceActive, at+300*ms+second)
	expect(t, m, at+1300*ms, peer(99), SendAdvert{100}, Announce{})
}

func TestMachine_61_LosingAdvertOfVersion2GetsNoResponse(t *testing.T) {
	t.Parallel()
	p := own(100)
	p.Version = packet.Version2
	m, at := active(t, p)
	expect(t, m, at+300*ms, peer(99), Announce{}) // no advert in version 2
	expectState(t, m, spec.InstanceActive, at+second)
}

// A backup that was disconnected is active until it receives the active router's adverts. It then sends a last advert.
// Until that moment neighbors may have learned the addresses from it.
func TestMachine_61_TheLastOfSeveralLosingAdvertsIsFollowedByAnAnnouncement(t *testing.T) {
	t.Parallel()
	for _, version := range []uint8{packet.Version2, packet.Version3} {
		p := own(100)
		p.Version = version
		m, at := active(t, p)
		m.Step(at+300*ms, peer(99))
		expect(t, m, at+301*ms, peer(99))
		expectState(t, m, spec.InstanceActive, at+300*ms+announceGap)
		expect(t, m, at+300*ms+announceGap, Timer{}, Announce{})
		if due, _ := m.Deadline(); due < at+second {
			t.Errorf("version %d: something is due at %s", version, due)
		}
	}
}

func TestMachine_60_IPv6AddressesAreComparedUnsigned(t *testing.T) {
	t.Parallel()
	p := own(100)
	p.Primary = addr("fe80::7f")
	for source, greater := range map[string]bool{"fe80::80": true, "fe80::7e": false, "fe80::1:0": true, "febf::": true} {
		m, at := active(t, p)
		m.Step(at+ms, from(source, 100, second))
		if yielded := m.State() == spec.InstanceBackup; yielded != greater {
			t.Errorf("fe80::7f yields to %s: %t, want %t", source, yielded, greater)
		}
	}
}

func TestMachine_62_ABurstOfLosingAdvertsGetsOneResponse(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(100))
	sent, announced := 0, 0
	for now := at; now < at+10*second; now += 10 * ms {
		for _, ev := range []Event{peer(99), peer(0), Timer{}} {
			for _, a := range m.Step(now, ev) {
				switch a.(type) {
				case SendAdvert:
					sent++
				case Announce:
					announced++
				}
			}
		}
	}
	if sent < 10 || sent > 20 {
		t.Errorf("%d adverts in ten intervals, want 10 to 20", sent)
	}
	if most := int(10 * second / announceGap); announced >= most || announced < most/2 {
		t.Errorf("announced %d times in ten seconds, want fewer than %d", announced, most)
	}
}

func TestTimers_71_SkewTimeOfVersion2DoesNotGrowWithTheInterval(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		priority   uint8
		interval   time.Duration
		skew, down time.Duration
	}{
		{100, second, 609375 * time.Microsecond, 3*second + 609375*time.Microsecond},
		{100, 10 * second, 609375 * time.Microsecond, 30*second + 609375*time.Microsecond},
		{254, 255 * second, 7812500 * time.Nanosecond, 765*second + 7812500*time.Nanosecond},
		{1, second, 996093750 * time.Nanosecond, 3*second + 996093750*time.Nanosecond},
	} {
		p := Parameters{
			Version:  packet.Version2,
			Primary:  addr("192.0.2.127"),
			Priority: test.priority,
			Interval: test.interval,
			Preempt:  true,
		}
		m := NewMachine(p)
		m.Step(0, Startup{})
		expectState(t, m, spec.InstanceBackup, test.down)
		// Priority 0 sets Skew_Time (row 48).
		m.Step(0, Advert{Source: addr("192.0.2.128"), Interval: test.interval})
		expectState(t, m, spec.InstanceBackup, test.skew)
	}
}

func TestTimers_70_SkewAndDownInterval(t *testing.T) {
	t.Parallel()
	tests := []struct {
		priority   uint8
		interval   time.Duration
		skew, down time.Duration
	}{
		{254, 100 * ms, 781250 * time.Nanosecond, 300*ms + 781250*time.Nanosecond}, // 30.078 cs, not rounded to centiseconds
		{100, second, 609375 * time.Microsecond, 3*second + 609375*time.Microsecond},
		{255, second, 3906250 * time.Nanosecond, 3*second + 3906250*time.Nanosecond},
		{1, 10 * ms, 9960937 * time.Nanosecond, 39960937 * time.Nanosecond},
		{1, 40950 * ms, 40790039062 * time.Nanosecond, 163640039062 * time.Nanosecond},
	}
	for _, test := range tests {
		if got := SkewTime(test.priority, test.interval); got != test.skew {
			t.Errorf("Skew_Time of %d at %s: %s, want %s", test.priority, test.interval, got, test.skew)
		}
		if got := activeDownInterval(test.priority, test.interval); got != test.down {
			t.Errorf("Active_Down_Interval of %d at %s: %s, want %s", test.priority, test.interval, got, test.down)
		}
	}
}

func TestMachine_72_PriorityMovesARunningTimer(t *testing.T) {
	t.Parallel()
	m := backup(t, own(100))
	expect(t, m, second, from("192.0.2.128", 200, 256*ms))
	at, _ := m.Deadline()
	expect(t, m, second+ms, Configure{own(40)})
	expectState(t, m, spec.InstanceBackup, at+60*ms)
	expect(t, m, second+2*ms, Configure{own(150)})
	expectState(t, m, spec.InstanceBackup, at-50*ms)
}

func TestMachine_72_PriorityChangesWithoutLeavingActive(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(100))
	expect(t, m, at+ms, Configure{own(40)})
	expectState(t, m, spec.InstanceActive, at+second)
	expect(t, m, at+second, Timer{}, SendAdvert{40})
}

func TestMachine_IntervalChangesWithoutLeavingActive(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(100))
	p := own(100)
	p.Interval = 3 * second
	expect(t, m, at+ms, Configure{p})
	expectState(t, m, spec.InstanceActive, at+second) // when the others expect it
	expect(t, m, at+second, Timer{}, SendAdvert{100})
	expectState(t, m, spec.InstanceActive, at+4*second)
	p.Interval = 100 * ms
	expect(t, m, at+2*second, Configure{p})
	expectState(t, m, spec.InstanceActive, at+2*second+100*ms)
}

func TestMachine_IntervalChangesForABackupWithoutAdverts(t *testing.T) {
	t.Parallel()
	p := own(128)
	p.Interval = 40 * second
	m := backup(t, p)
	p.Interval = second
	expect(t, m, ms, Configure{p})
	expectState(t, m, spec.InstanceBackup, activeDownInterval(128, second))
	expect(t, m, 2*ms, from("192.0.2.128", 200, 256*ms))
	at, _ := m.Deadline()
	p.Interval = 10 * second
	expect(t, m, 3*ms, Configure{p})
	expectState(t, m, spec.InstanceBackup, at) // the active router's interval counts
}

func TestMachine_73_MovedTimerDoesNotFire(t *testing.T) {
	t.Parallel()
	m := backup(t, own(100))
	at, _ := m.Deadline()
	expect(t, m, at-ms, peer(200))
	expect(t, m, at, Timer{})
	expectState(t, m, spec.InstanceBackup, at-ms+activeDownInterval(100, second))
}

func TestMachine_74_BecomesABackupAfterTheProcessWasStopped(t *testing.T) {
	t.Parallel()
	down := activeDownInterval(100, second)
	t.Run("active", func(t *testing.T) {
		t.Parallel()
		m, at := active(t, own(100))
		late := at + second + down + 1
		expect(t, m, late, Timer{}, SendAdvert{Priority: 0}, Release{})
		expectState(t, m, spec.InstanceBackup, late+down)
	})
	t.Run("active, and the new one is of lower priority", func(t *testing.T) {
		t.Parallel()
		m, at := active(t, own(100))
		late := at + second + down + 1
		expect(t, m, late, peer(50), SendAdvert{Priority: 0}, Release{})
		expectState(t, m, spec.InstanceBackup, late+down)
	})
	t.Run("backup", func(t *testing.T) {
		t.Parallel()
		m := backup(t, own(100))
		late := down + down + 1
		expect(t, m, late, Timer{})
		expectState(t, m, spec.InstanceBackup, late+down)
	})
	t.Run("late by no more than that", func(t *testing.T) {
		t.Parallel()
		m, at := active(t, own(100))
		expect(t, m, at+second+down, Timer{}, SendAdvert{100})
	})
}

func TestMachine_FaultLeavesTheElectionUntilStartup(t *testing.T) {
	t.Parallel()
	m, at := active(t, own(200))
	expect(t, m, at+ms, Fault{}, SendAdvert{0}, Release{})
	expectState(t, m, spec.InstanceFault, never)
	expect(t, m, at+2*ms, Fault{})
	expect(t, m, at+3*ms, peer(1))
	expect(t, m, at+4*ms, peer(0))
	expect(t, m, at+10*second, Timer{})
	expect(t, m, at+11*second, Configure{own(210)})
	expectState(t, m, spec.InstanceFault, never)
	expect(t, m, at+20*second, Startup{})
	expectState(t, m, spec.InstanceBackup, at+20*second+activeDownInterval(210, second))
}

// FuzzMachine steps a state machine with arbitrary events and times, and checks invariants.
func FuzzMachine(f *testing.F) {
	for _, then := range []byte{1, 2, 6} { // become active first
		f.Add([]byte{
			0,
			0,
			5,
			0,
			0,
			5,
			0x10,
			0,
			0,
			0,
			then,
			0,
			0,
			0,
			0,
			8,
			0,
			1,
			200,
			10,
			5,
			1,
			0,
			0,
			0,
			7,
			0,
			0,
			0,
			0,
			8,
			0,
			1,
			50,
			10,
		})
	}
	f.Fuzz(func(t *testing.T, script []byte) {
		m := NewMachine(own(100))
		var now time.Duration
		addresses := false // according to the actions
		for len(script) >= 5 {
			now += time.Duration(binary.BigEndian.Uint16(script[1:])) * ms
			before := m.State()
			actions := m.Step(now, fuzzEvent(script[0], script[3], script[4]))
			script = script[5:]
			_, pending := m.Deadline()
			for _, a := range actions {
				switch a := a.(type) {
				case Acquire:
					if addresses || m.State() != spec.InstanceActive {
						t.Fatalf("acquires in %s, holding: %t", m.State(), addresses)
					}
					addresses = true
				case Release, ReleaseAfterTakeover:
					if !addresses {
						t.Fatal("releases what it does not hold")
					}
					addresses = false
				case SendAdvert:
					// Only an active router sends priority 0, or a last advert when it yields.
					yields := before == spec.InstanceActive && m.State() == spec.InstanceBackup
					switch {
					case a.Priority == packet.PriorityStop && before != spec.InstanceActive:
						t.Fatalf("says that it stops in %s", before)
					case a.Priority != packet.PriorityStop && m.State() != spec.InstanceActive && !yields:
						t.Fatalf("sends priority %d from %s to %s", a.Priority, before, m.State())
					case a.Priority != packet.PriorityStop && a.Priority != m.Parameters().Priority:
						t.Fatalf("sends priority %d with one of %d", a.Priority, m.Parameters().Priority)
					}
				}
			}
			if m.FailingOver() && m.State() != spec.InstanceInitialize {
				t.Fatalf("fails over in %s", m.State())
			}
			switch m.State() {
			case spec.InstanceActive:
				if !addresses || !pending {
					t.Fatalf("active: holding %t, deadline %t", addresses, pending)
				}
			case spec.InstanceBackup:
				if addresses || !pending {
					t.Fatalf("backup: holding %t, deadline %t", addresses, pending)
				}
			case spec.InstanceFault:
				if addresses || pending {
					t.Fatalf("fault: holding %t, deadline %t", addresses, pending)
				}
			case spec.InstanceInitialize:
				if m.FailingOver() && !pending {
					t.Fatal("fails over for ever")
				}
				if addresses != pending { // it waits for a successor, or neither
					t.Fatalf("initialize: holding %t, deadline %t", addresses, pending)
				}
			}
		}
	})
}

func fuzzEvent(kind, a, b byte) Event {
	switch kind % 11 {
	case 0:
		return Startup{}
	case 1:
		return Shutdown{}
	case 2:
		return GracefulShutdown{}
	case 3:
		return Fault{}
	case 4:
		p := own(max(a, 1))
		p.Interval = time.Duration(b+1) * 10 * ms
		p.Preempt = b%2 == 0
		p.PreemptDelay = time.Duration(b%3) * second
		p.Hold, p.Grouped = b%5 == 0, b%7 == 0
		p.TieDelay = time.Duration(b%4) * second
		return Configure{p}
	case 5:
		return Timer{}
	case 6:
		return Failover{}
	case 7:
		return EndFailover{}
	case 9:
		return GroupActivate{}
	case 10:
		return GroupYield{}
	default:
		return Advert{
			Source:   netip.AddrFrom4([4]byte{192, 0, 2, b}),
			Priority: a,
			Interval: time.Duration(b%100+1) * 10 * ms,
		}
	}
}

func TestMachine_ResumesAsActiveOrReleasesAddresses(t *testing.T) {
	t.Parallel()
	m := NewMachine(own(100))
	m.Step(0, Resume{})
	if got := fmt.Sprint(m.Step(0, Startup{})); got != "[{100} {}]" || m.State() != spec.InstanceActive {
		t.Errorf("%s in state %s; want an advert, then the addresses", got, m.State())
	}
	m = NewMachine(own(100))
	m.Step(0, Resume{})
	if got := fmt.Sprintf("%T", m.Step(0, Fault{})[0]); got != "election.Release" || m.State() != spec.InstanceFault {
		t.Errorf("%s in state %s; want the addresses released", got, m.State())
	}
	if m.Step(0, Startup{}); m.State() != spec.InstanceBackup {
		t.Errorf("after a fault it is %s; want backup", m.State())
	}
}

// activeDownInterval returns Active_Down_Interval of version 3.
func activeDownInterval(priority uint8, activeInterval time.Duration) time.Duration {
	return Parameters{Version: spec.VRRPv3, Priority: priority}.ActiveDownInterval(activeInterval)
}
