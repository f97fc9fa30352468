package longlock

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

func TestMutexAdmitsInOrderWhileSimulatedTimePasses(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const callers = "wrrwwr"
		var m Mutex
		var all sync.WaitGroup
		start, waited := time.Now(), make([]float64, len(callers))
		for i, kind := range callers {
			lock, unlock := m.Lock, m.Unlock
			if kind == 'r' {
				lock, unlock = m.RLock, m.RUnlock
			}
			all.Go(func() {
				lock()
				defer unlock()
				waited[i] = time.Since(start).Seconds()
				if m.TryLock() {
					t.Errorf("TryLock succeeded while caller %d held the lock", i)
				}
				time.Sleep(time.Second)
			})
			synctest.Wait()
		}
		all.Wait()
		if want := []float64{0, 1, 1, 2, 3, 4}; !slices.Equal(waited, want) {
			t.Errorf("the callers waited %v seconds, want %v", waited, want)
		}
		if !m.TryLock() {
			t.Error("TryLock failed on a free lock")
		}
	})
}

func TestOnceMakesEveryCallerWaitForOneCall(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var once Once
		var all sync.WaitGroup
		calls := 0
		for range 3 {
			all.Go(func() {
				once.Do(func() { time.Sleep(time.Second); calls++ })
				if calls != 1 {
					t.Errorf("Do returned after %d calls, want 1", calls)
				}
			})
		}
		all.Wait()
	})
}
