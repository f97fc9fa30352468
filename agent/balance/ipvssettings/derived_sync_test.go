package ipvssettings

import (
	"context"
	"slices"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
)

// deriving returns a bench without settings whose services need derived sync.
func deriving(t *testing.T, policy drift.Policy) *bench {
	t.Helper()
	b := newBench(t, policy)
	b.Set(nil)
	b.needDerived(true)
	return b
}

func (b *bench) needDerived(needed bool) { b.DerivedSync = func() bool { return needed } }

// wantDerived also requires that neither the daemons nor their absence is drift.
func (b *bench) wantDerived(when string, running, hasObstacle bool) {
	b.t.Helper()
	kernel, _ := b.kernel.Settings(b.t.Context())
	derived, _ := splitDaemons(kernel)
	if (derived.master != nil) != running || (derived.backup != nil) != running {
		b.t.Errorf("%s: the kernel has\n%swant the daemons on lo: %t", when, b.kernel, running)
	}

	if state := b.DerivedDaemons(); state.Running != running || (state.Obstacle != "") != hasObstacle {
		b.t.Errorf("%s: the state is %+v, want running %t and an obstacle %t", when, state, running, hasObstacle)
	}
	if found := b.drift(); len(found)+len(b.events) > 0 {
		b.t.Errorf("%s: there are the drift %v and the events %q", when, found, b.events)
	}
}

func TestDerivedSync_RunsWhileNeededAndRestoresTheSysctls(t *testing.T) {
	t.Parallel()
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		b := deriving(t, policy)
		before := b.kernel.String() + b.machine.String()
		b.resync()
		b.wantDerived("needed", true, false)
		b.wantSysctl(sysctlSyncRefresh.key(), 60, "needed")
		b.wantSysctl(sysctlSyncPeriod.key(), 0, "needed")

		b.restart("boot 1")
		b.Set(nil)
		b.needDerived(true)
		b.wantDid("a restart", nil, b.resync)

		b.kernel.Edit(func(s *ipvs.Settings) { s.Master = nil })
		b.resync()
		b.wantDerived("stopped by another program", true, false)

		b.needDerived(false)
		b.resync()
		b.wantDerived("not needed", false, false)
		if after := b.kernel.String() + b.machine.String(); after != before {
			t.Errorf("%s: the host has\n%swant\n%s", policy, after, before)
		}
	}
}

func TestDerivedSync_GivesWayToAnotherDaemon(t *testing.T) {
	t.Parallel()
	b := deriving(t, drift.Repair)
	foreign := &ipvs.SyncDaemon{State: ipvs.SyncMaster, Interface: "eth0", ID: 51}
	b.kernel.Edit(func(s *ipvs.Settings) { s.Master = foreign })
	b.wantDid("beside it", nil, b.resync)
	b.wantDerived("beside it", false, true)
	b.wantSysctl(sysctlSyncPeriod.key(), 50, "beside it")

	b.kernel.Edit(func(s *ipvs.Settings) { s.Master = nil })
	b.resync()
	b.wantDerived("after it", true, false)

	b.kernel.Edit(func(s *ipvs.Settings) { s.Master = foreign })
	b.wantDid("replaced by it", []string{"--stop-daemon backup"}, b.resync)
	b.wantDerived("replaced by it", false, true)
	b.wantSysctl(sysctlSyncPeriod.key(), 50, "replaced by it")
}

func TestDerivedSync_NeverStopsBalancingThroughBackupOnly(t *testing.T) {
	t.Parallel()
	b := deriving(t, drift.Repair)
	b.Followers = func() Followers { return FollowersWait }
	b.resync()
	b.wantDerived("with followers", true, false)
	b.wantSysctl(sysctlBackupOnly.key(), 0, "with followers")

	if err := b.machine.SetSysctl(sysctlBackupOnly.key(), 1); err != nil {
		t.Fatal(err)
	}
	b.resync()
	b.wantDerived("with the host's own backup_only", false, true)
}

type readOnlyMachine struct{ *FakeMachine }

func (readOnlyMachine) SetSysctl(string, int) error { return syscall.EROFS }

func TestDerivedSync_WorksWithReadOnlySysctls(t *testing.T) {
	t.Parallel()
	b := deriving(t, drift.Repair)
	b.Machine = readOnlyMachine{b.machine}
	b.resync()
	b.wantDerived("read-only", true, false)
}

type withoutMaster struct{ *ipvs.FakeSettings }

func (k withoutMaster) StartDaemon(ctx context.Context, d ipvs.SyncDaemon) error {
	if d.State == ipvs.SyncMaster {
		return syscall.ENODEV
	}
	return k.FakeSettings.StartDaemon(ctx, d)
}

func TestDerivedSync_DaemonThatDoesNotStartFailsNoPass(t *testing.T) {
	t.Parallel()
	b := deriving(t, drift.Repair)
	b.IPVS = withoutMaster{b.kernel}
	b.resync()
	b.wantDerived("without a master", false, true)
}

func TestDerivedSync_ExplicitSyncReplacesItAndBack(t *testing.T) {
	t.Parallel()
	b := deriving(t, drift.Repair)
	before := b.machine.String()
	b.resync()

	b.wantDid("explicit", []string{"--stop-daemon master", "--stop-daemon backup", asMaster, asBackup}, func() {
		b.put(`{"connection_sync":{"interface":"eth0","refresh":"30s"}}`)
	})
	b.wantDerived("explicit", false, false)
	b.wantSysctl(sysctlSyncRefresh.key(), 30, "explicit")

	b.remove()
	select {
	case <-b.wake:
		b.resync()
	default:
	}
	b.wantDerived("derived again", true, false)
	b.wantSysctl(sysctlSyncRefresh.key(), 60, "derived again")

	b.needDerived(false)
	b.resync()
	if after := b.machine.String(); after != before {
		t.Errorf("the host has\n%swant\n%s", after, before)
	}
}

// portsAtStart records sync_ports when a daemon starts.
type portsAtStart struct {
	*ipvs.FakeSettings
	bench *bench
	seen  *[]int
}

func (k portsAtStart) StartDaemon(ctx context.Context, d ipvs.SyncDaemon) error {
	*k.seen = append(*k.seen, k.bench.sysctl(syncPorts))
	return k.FakeSettings.StartDaemon(ctx, d)
}

func TestDerivedSync_OverridesTheHostsTuningAndRestoresIt(t *testing.T) {
	t.Parallel()
	b := deriving(t, drift.Repair)
	b.setSysctl(syncPorts, 4)
	b.setSysctl(sysctlSyncVersion.key(), 0)
	b.setSysctl(sysctlSyncPersistMode.key(), 1)
	before := b.machine.String()

	// These daemons of a previous agent use four ports.
	master, backup := ipvs.LoopbackDaemons()
	b.kernel.Edit(func(s *ipvs.Settings) { s.Master, s.Backup = &master, &backup })

	var ports []int
	b.IPVS = portsAtStart{b.kernel, b, &ports}
	b.resync()
	b.resync()
	b.wantDerived("needed", true, false)
	b.wantSysctl(sysctlSyncVersion.key(), 1, "needed")
	b.wantSysctl(sysctlSyncPersistMode.key(), 0, "needed")
	if !slices.Equal(ports, []int{1, 1}) {
		t.Errorf("the daemons have started with %v ports", ports)
	}

	b.needDerived(false)
	b.resync()
	if after := b.machine.String(); after != before {
		t.Errorf("the host has\n%swant\n%s", after, before)
	}
}

func TestDerivedSync_ReportsTuningThatItCannotOverride(t *testing.T) {
	t.Parallel()
	for key, value := range map[string]int{syncPorts: 4, sysctlSyncVersion.key(): 0} {
		b := deriving(t, drift.Repair)
		b.setSysctl(key, value)
		b.Machine = readOnlyMachine{b.machine}
		b.resync()
		b.wantDerived(key, false, true)
	}
}

func TestDerivedSync_ReplacesTheMasterOfAnotherVersion(t *testing.T) {
	t.Parallel()
	b := deriving(t, drift.Report)
	master, backup := ipvs.LoopbackDaemons()
	older := master
	older.MaxLength = 8000
	b.kernel.Edit(func(s *ipvs.Settings) { s.Master, s.Backup = &older, &backup })

	b.resync()
	b.wantDerived("after an upgrade", true, false)
	if kernel, _ := b.kernel.Settings(t.Context()); *kernel.Master != master {
		t.Errorf("the kernel runs %s", kernel.Master)
	}
}

func TestDerivedSync_RestartsAfterAFailedRollback(t *testing.T) {
	t.Parallel()
	b := deriving(t, drift.Report)
	b.resync()

	b.Suspend()
	undo := b.StopDerivedMaster(t.Context())
	if kernel, _ := b.kernel.Settings(t.Context()); kernel.Master != nil || kernel.Backup == nil {
		t.Errorf("the successor finds\n%s", b.kernel)
	}

	undo()
	b.Continue()
	if b.DerivedDaemons().Obstacle == "" {
		t.Error("the session continues without the connections of the gap")
	}
	b.resync()
	b.wantDerived("after the failure", true, false)
}
