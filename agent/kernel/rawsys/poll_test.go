package rawsys

import (
	"errors"
	"runtime"
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

func TestPoll_WaitsThroughGarbageCollectionUntilReadable(t *testing.T) {
	for _, timeout := range []time.Duration{longWait / 2, longWait, Never} {
		wake, done := loopback(t, "127.0.0.1"), make(chan error)
		fds := []unix.PollFd{{Fd: noFD}, {Fd: int32(wake.FD), Events: unix.POLLIN}}
		go func() {
			var err error
			for err == nil && fds[1].Revents == 0 {
				err = Poll(fds, timeout)
			}
			done <- err
		}()

		runtime.GC()
		if err := errors.Join(wake.Send(), <-done); err != nil {
			t.Errorf("timeout %s: %v", timeout, err)
		}
	}
}

func TestPoll_EndsALongWaitAtItsTimeout(t *testing.T) {
	if err := Poll(nil, longWait); err != nil {
		t.Error(err)
	}
}

func TestLongWaits_DoNotAllocate(t *testing.T) {
	wake := loopback(t, "127.0.0.1")
	if err := wake.Send(); err != nil {
		t.Fatal(err)
	}

	r, fds := hourly(wake, time.Hour), []unix.PollFd{{Fd: int32(wake.FD), Events: unix.POLLIN}}
	allocations := testing.AllocsPerRun(100, func() {
		_, err := r.Sleep(wake.FD, Never)
		if err := errors.Join(err, Poll(fds, time.Hour)); err != nil {
			t.Fatal(err)
		}
	})
	if allocations > 0 {
		t.Errorf("%v allocations per wait", allocations)
	}
}
