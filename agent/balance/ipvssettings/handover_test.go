package ipvssettings

import (
	"errors"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
)

// Under the policy drift.Report, a fresh start reverts external changes, but a handover preserves them.
func TestTakeOver_ReportedDriftIsPreserved(t *testing.T) {
	t.Parallel()
	for _, tt := range foreignChanges {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			b := newBench(t, drift.Report)
			b.put(allSet)
			tt.do(b)
			drifted := b.kernel.String() + b.machine.String()
			b.restart("boot 1")
			b.TakeOver()
			v := settingsOf(t, allSet)
			b.Set(&v)
			if err := b.Resync(t.Context()); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(drifted, b.kernel.String()+b.machine.String()); diff != "" {
				t.Errorf("the next process wrote (-want +got):\n%s", diff)
			}
			if got := b.drift(); len(got) != 1 {
				t.Errorf("drift: %v", got)
			}
		})
	}
}

// Settings that were lost with the kernel module are not drift.
func TestTakeOver_LostSettingsAreWrittenAgain(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Report)
	const long = `{"timeouts":{"tcp":"1h"}}`
	b.put(long)
	b.restart("boot 1")
	b.TakeOver()
	v := settingsOf(t, long)
	b.Set(&v)
	b.resync()
	b.kernel.FailWith(ipvs.ErrUnavailable)
	if err := b.Resync(t.Context()); !errors.Is(err, ipvs.ErrUnavailable) {
		t.Fatal(err)
	}
	b.kernel.Edit(func(s *ipvs.Settings) { s.Timeouts.TCP = 15 * time.Minute })
	b.kernel.FailWith(nil)
	b.wantDid("with the module back", []string{"--set 3600 0 0"}, b.resync)
}

func TestTakeOver_SyncDaemonFollowsARoleThatChangedMeanwhile(t *testing.T) {
	t.Parallel()
	for _, policy := range []drift.Policy{drift.Repair, drift.Report} {
		b := newBench(t, policy)
		b.roles.set(RoleActive)
		b.put(following)
		b.restart("boot 1")
		b.TakeOver()
		b.roles.set(RoleInactive)
		v := settingsOf(t, following)
		b.Set(&v)
		b.wantDid(string(policy), []string{asBackup, "--stop-daemon master"}, func() {
			if err := b.Resync(t.Context()); err != nil {
				t.Error(err)
			}
		})
	}
}

func TestSuspend_NothingIsWrittenUntilContinue(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	b.Suspend()
	b.wantDid("while it is suspended", nil, func() { b.put(allSet) })
	b.Continue()
	if got := b.did(b.resync); len(got) == 0 {
		t.Error("what was asked for meanwhile is not done")
	}
}
