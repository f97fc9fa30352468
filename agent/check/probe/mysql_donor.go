package probe

import (
	"strconv"
	"strings"
	"sync/atomic"
)

// isLockedDonor reports whether a state transfer blocks the writes of a Galera node. lastCommitted has the node's position
// from the previous round, or 0, and receives the present one.
func isLockedDonor(variables, status map[string]string, lastCommitted *atomic.Int64) bool {
	number := func(name string) int64 {
		n, _ := strconv.ParseInt(status[name], 10, 64) // a missing value counts as 0
		return n
	}
	committed := number("wsrep_last_committed")
	before := lastCommitted.Swap(committed)

	// A node that an operator has desynchronized has the same state as a donor, and so has one with a hot backup method.
	isDonor := strings.HasPrefix(status["wsrep_local_state_comment"], "Donor") && variables["wsrep_desync"] == "OFF"
	method := variables["wsrep_sst_method"]
	if !isDonor || !strings.HasPrefix(method, "rsync") {
		return isDonor && method == "mysqldump"
	}

	// With rsync, only a full transfer takes the lock, which a user without privileges cannot see. But it flushes all pages
	// before it copies the files, whereas even an idle donor of an incremental one has just stored the new membership.
	if number("innodb_buffer_pool_pages_dirty") == 0 {
		return true
	}

	// A large flush takes time, and is already under the lock. One running thread is the check's own.
	hasWork := number("threads_running") > 1 || number("wsrep_local_recv_queue") > 0
	commits := before != 0 && committed > before
	return hasWork && !commits
}
