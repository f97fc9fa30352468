package bgp

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestAnnouncer_OnlyTheFirstAnnouncementNeedsReadiness(t *testing.T) {
	onBench(t, func(b *bench) {
		b.OnJoining = func() bool { return true }
		b.begin()
		b.SetReadiness("web", "it is stale")
		synctest.Wait()
		b.wants("while it is not ready", spec.AnycastWithdrawn, "not ready to announce: it is stale", nil)
		time.Sleep(2 * longestWait)
		b.wants("after a long wait", spec.AnycastLastResort, "not ready to announce: it is stale", lastResortRoute())
		b.SetReadiness("web", "")
		synctest.Wait()
		b.wants("when it is ready", spec.AnycastAdvertised, "", preferredRoute())
		for _, b.up = range []bool{false, true} {
			b.again()
		}
		b.rename("www")
		if _, addresses := b.Status(); addresses["www"].State != spec.AnycastAdvertised {
			t.Errorf("after an outage and a rename: %+v", addresses)
		}
	})
}

func TestTakeOver_NeedsNoReadiness(t *testing.T) {
	onBench(t, func(b *bench) {
		b.OnJoining = func() bool { return true }
		b.TakeOver(nil)
		b.begin()
		b.wants("after an upgrade", spec.AnycastAdvertised, "", preferredRoute())
	})
}
