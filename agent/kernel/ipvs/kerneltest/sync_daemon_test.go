package kerneltest

import (
	"net/netip"
	"runtime"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

// On a busy director, a role can change twice before the daemon's kernel thread is first scheduled. A real-time caller
// has the same effect.
func TestStoppingADaemonThatHasNotRunYet(t *testing.T) {
	_, kernel := newDirector(t)
	runtime.LockOSThread() // never unlocked, so the priority ends with the test
	if err := unix.SchedSetAttr(0, &unix.SchedAttr{Policy: unix.SCHED_FIFO, Priority: 1, Flags: unix.SCHED_FLAG_RESET_ON_FORK}, 0); err != nil {
		t.Fatal(err)
	}
	for range 10 {
		for _, state := range []ipvs.SyncState{ipvs.SyncMaster, ipvs.SyncBackup} {
			daemon := ipvs.SyncDaemon{State: state, Interface: "eth0", Group: netip.MustParseAddr("224.0.0.81"), Port: 8848, TTL: 1}
			if err := kernel.StartDaemon(t.Context(), daemon); err != nil {
				t.Fatal(err)
			}
			if err := kernel.StopDaemon(t.Context(), daemon); err != nil {
				t.Fatal(err)
			}
		}
	}
	if s, err := kernel.Settings(t.Context()); err != nil || s.Master != nil || s.Backup != nil {
		t.Errorf("settings %+v, error %v; want no daemon", s, err)
	}
}
