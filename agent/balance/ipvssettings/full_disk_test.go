package ipvssettings

import (
	"errors"
	"strings"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
)

// fullDisk fails all writes.
type fullDisk struct{ Ledger }

func (fullDisk) Record(...Original) error { return syscall.ENOSPC }
func (fullDisk) Forget(...Original) error { return syscall.ENOSPC }

// A setting whose original value cannot be recorded is not changed, and connection sync continues.
func TestFullDisk_NewSettingsAreNotChangedAndSyncContinues(t *testing.T) {
	t.Parallel()
	b := newBench(t, drift.Repair)
	b.roles.set(RoleInactive)
	b.put(following)
	disk := b.Ledger
	b.Ledger = fullDisk{disk}
	more := settingsOf(t, strings.Replace(following, "{", `{"sysctls":{"conntrack":true},`, 1))
	b.Set(&more)
	if err := b.Sync(t.Context()); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("error is %v, want %v", err, syscall.ENOSPC)
	}
	b.wantSysctl(conntrack, 0, "while nobody could put it back")
	b.roles.set(RoleActive)
	b.wantDid("becoming active", []string{asMaster, "--stop-daemon backup"}, func() { _ = b.reconcile(t.Context(), ownChanges) })

	b.Ledger = disk
	b.resync()
	b.wantSysctl(conntrack, 1, "with room again")
}

func TestFullDisk_OriginalSettingsAreStillRestored(t *testing.T) {
	t.Parallel()
	for name, boot := range map[string]string{"in one life": "boot 1", "after a reboot": "boot 2"} {
		b := newBench(t, drift.Repair)
		b.put(following)
		disk := b.ledger
		b.restart(boot)
		b.Ledger = fullDisk{disk}
		b.remove()
		if running, err := b.kernel.Settings(t.Context()); err != nil || boot == "boot 1" && running.Backup != nil {
			t.Errorf("%s: %+v, %v", name, running, err)
		}
		b.Ledger = disk
		b.resync()
		if left, err := disk.Entries(); len(left) != 0 || err != nil {
			t.Errorf("%s: the record still has %v, %v", name, left, err)
		}
	}
}

func TestFullDisk_SettingsOfThePreviousBootAreApplied(t *testing.T) {
	t.Parallel()
	const text = `{"sysctls":{"sloppy_tcp":true}}`
	b := newBench(t, drift.Repair)
	b.put(text)
	if err := b.machine.SetSysctl(sloppy, 0); err != nil {
		t.Fatal(err)
	}
	b.restart("boot 2")
	b.Ledger = fullDisk{b.ledger}
	b.Set(new(settingsOf(t, text)))
	if err := b.Sync(t.Context()); !errors.Is(err, syscall.ENOSPC) {
		t.Errorf("error is %v, want %v", err, syscall.ENOSPC)
	}
	b.wantSysctl(sloppy, 1, "after a boot with a full disk")
	b.Ledger = b.ledger
	b.resync()
	b.remove()
	b.wantSysctl(sloppy, 0, "after the removal")
}
