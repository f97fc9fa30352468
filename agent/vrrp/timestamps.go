package vrrp

import (
	"errors"
	"hash/fnv"
	"os"
	"sync"
	"sync/atomic"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/rawsys"
)

// Timestamps stores times across process restarts: when each instance sent its last advert, and the last results of its
// trackers. If the agent was killed and is back before other routers take over, its instances resume as active.
//
// The times are readings of CLOCK_BOOTTIME in a memory-mapped file, so storing one needs no system call. The file belongs
// on a tmpfs such as /run: the times are useless after a reboot, and a disk could delay an advert.
//
// A nil *Timestamps keeps nothing.
type Timestamps struct {
	mu sync.Mutex
	// words holds two words per slot: the hash of its key, then its time. A slot whose time is 0 may be reused.
	words []atomic.Int64
	// used are the slots of this process.
	used map[int]bool
}

// maxTimestamps exceeds a director's number of virtual routers and tracked objects.
const maxTimestamps = 4096

// OpenTimestamps opens the file or creates it. Only one process at a time may have it open.
func OpenTimestamps(path string) (_ *Timestamps, err error) {
	f, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE, 0o600)
	if err != nil {
		return nil, err // the error contains the path
	}
	defer func() { err = errors.Join(err, f.Close()) }()

	words, err := rawsys.MapWords(f, 2*maxTimestamps)
	if err != nil {
		return nil, err
	}
	return &Timestamps{words: words, used: map[int]bool{}}, nil
}

func (t *Timestamps) hash(slot int) *atomic.Int64 { return &t.words[2*slot] }
func (t *Timestamps) time(slot int) *atomic.Int64 { return &t.words[2*slot+1] }

// slot returns the storage for the time of a key. The next process finds it by the same key. It stays valid until the
// process exits. If the file is full, the slot is in ordinary memory and lost with the process.
func (t *Timestamps) slot(key string) *atomic.Int64 {
	if t == nil {
		return new(atomic.Int64)
	}

	sum := fnv.New64a()
	_, _ = sum.Write([]byte(key)) // never fails

	t.mu.Lock()
	defer t.mu.Unlock()

	free := -1
	for i := range maxTimestamps {
		switch {
		case t.hash(i).Load() == int64(sum.Sum64()):
			t.used[i] = true
			return t.time(i)
		case free < 0 && !t.used[i] && t.time(i).Load() == 0:
			free = i
		}
	}
	if free < 0 {
		return new(atomic.Int64)
	}

	t.used[free] = true
	t.hash(free).Store(int64(sum.Sum64()))
	return t.time(free)
}
