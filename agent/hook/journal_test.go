package hook

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

type frozenDisk struct {
	NotificationStore
	thawed chan struct{}
}

func (d frozenDisk) Change(keep, forget map[spec.HookID][]spec.Notification) error {
	<-d.thawed
	return d.NotificationStore.Change(keep, forget)
}

func TestFrozenDiskDelaysHooksOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		d := newDirector(t, store.InMemory(), map[string]spec.Hook{"all": script(nil)})
		disk, programs := frozenDisk{store.NotificationsOf(d.store), make(chan struct{})}, &recorder{}
		config := d.config(programs)
		config.Store = disk
		h := New(config)
		running(t, h)
		d.log.Publish(instanceBecame("backup"))
		time.Sleep(diskTimeout)
		d.log.Publish(instanceBecame("active"))
		synctest.Wait()
		if got := programs.lines(); len(got) != 2 || len(h.Status()) != 1 {
			t.Errorf("the hook got %q, and the status is %v", got, h.Status())
		}
		close(disk.thawed)
		synctest.Wait()
		if left, err := disk.Notifications(); len(left) > 0 || err != nil {
			t.Errorf("the disk still has %v, %v", left, err)
		}
	})
}
