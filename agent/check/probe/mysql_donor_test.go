package probe

import (
	"sync/atomic"
	"testing"
)

func TestRsyncDonorFailsOnlyWhileItIsLocked(t *testing.T) {
	t.Parallel()
	variables := map[string]string{"wsrep_desync": "OFF", "wsrep_sst_method": "rsync"}

	var lastCommitted atomic.Int64
	for _, round := range []struct {
		name, committed, dirty, running, queued string
		locked                                  bool
	}{
		{"busy, with nothing to compare", "10", "9", "5", "0", true},
		{"busy, and commits", "20", "9", "5", "2", false},
		{"idle", "20", "9", "1", "0", false},
		{"clients wait", "20", "7", "2", "0", true},
		{"the writes of other nodes wait", "20", "5", "1", "1", true},
		{"flushed for a copy", "21", "0", "1", "0", true},
	} {
		status := map[string]string{
			"wsrep_local_state_comment": "Donor/Desynced", "wsrep_last_committed": round.committed,
			"innodb_buffer_pool_pages_dirty": round.dirty, "threads_running": round.running, "wsrep_local_recv_queue": round.queued,
		}
		if locked := isLockedDonor(variables, status, &lastCommitted); locked != round.locked {
			t.Errorf("%s: locked is %t", round.name, locked)
		}
	}
}
