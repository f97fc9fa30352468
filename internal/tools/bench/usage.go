package bench

import (
	"path/filepath"
	"strconv"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

// Usage is the processor time and memory that the processes of a group have used.
type Usage struct {
	Time   time.Duration
	Memory int64 // Resident
	Files  int64 // FilePages
}

// UsageOf adds up the processes of a process group. It skips those that exit meanwhile.
func UsageOf(group int) (u Usage) {
	entries, _ := filepath.Glob("/proc/[0-9]*")
	for _, entry := range entries {
		pid, err := strconv.Atoi(filepath.Base(entry))
		if err != nil {
			continue
		}
		if of, err := syscall.Getpgid(pid); err != nil || of != group {
			continue
		}
		var ts unix.Timespec
		if unix.ClockGettime(processClock(pid), &ts) == nil {
			u.Time += time.Duration(ts.Nano())
		}
		u.Memory += Resident(pid)
		u.Files += FilePages(pid)
	}
	return u
}

// processClock is the clock of a process's own processor time, exact to the nanosecond where the ticks in
// /proc are not (MAKE_PROCESS_CPUCLOCK in linux/posix-timers.h).
func processClock(pid int) int32 {
	const scheduled = 2 // CPUCLOCK_SCHED
	return int32(^pid<<3 | scheduled)
}
