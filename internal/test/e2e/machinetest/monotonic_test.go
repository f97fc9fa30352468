package machinetest

import (
	"testing"
	"time"

	"golang.org/x/sys/unix"
)

// Guest programs read the monotonic clock without their kernel: see clock.c in internal/test/lab. Every timing test depends on it.
func TestMonotonicClockAgreesWithTheKernel(t *testing.T) {
	const tolerance = time.Millisecond
	kernel := func() time.Duration {
		var now unix.Timespec
		if err := unix.ClockGettime(unix.CLOCK_MONOTONIC, &now); err != nil { // always a system call
			t.Fatal(err)
		}
		return time.Duration(now.Nano())
	}
	earliest, start, latest := kernel(), time.Now(), kernel()
	for previous := time.Duration(0); previous < 1100*time.Millisecond; time.Sleep(time.Millisecond) {
		least, elapsed, most := kernel()-latest, time.Since(start), kernel()-earliest
		if elapsed < previous || elapsed < least-tolerance || elapsed > most+tolerance {
			t.Fatalf("read %s after %s, and the kernel says %s to %s", elapsed, previous, least, most)
		}
		previous = elapsed
	}
}
