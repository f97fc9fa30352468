package bench

import (
	"syscall"
	"time"

	"github.com/prometheus/procfs"
	"golang.org/x/sys/unix"
)

// Usage is the processor time and memory that the processes of a group have used.
type Usage struct {
	Time time.Duration
	// Children is the time of the child processes that have exited, such as check scripts.
	Children time.Duration
	Memory   int64 // Resident
	Files    int64 // FilePages
}

// UsageOf adds up the processes of a process group. It skips those that exit meanwhile.
func UsageOf(group int) (u Usage) {
	for _, pid := range membersOf(group) {
		var ts unix.Timespec
		if unix.ClockGettime(processClock(pid), &ts) == nil {
			u.Time += time.Duration(ts.Nano())
		}
		u.Children += childrenTime(pid)
		u.Memory += Resident(pid)
		u.Files += FilePages(pid)
	}
	return u
}

// WakeupsOf returns how often the threads of a process group have gone to sleep.
func WakeupsOf(group int) (count uint64) {
	for _, pid := range membersOf(group) {
		threads, _ := procfs.AllThreads(pid) // the process may have exited
		for _, thread := range threads {
			if status, err := thread.NewStatus(); err == nil {
				count += status.VoluntaryCtxtSwitches
			}
		}
	}
	return count
}

func membersOf(group int) (pids []int) {
	processes, _ := procfs.AllProcs() // without /proc, the usage is zero
	for _, p := range processes {
		if of, err := syscall.Getpgid(p.PID); err == nil && of == group {
			pids = append(pids, p.PID)
		}
	}
	return pids
}

// clockTick is the unit of the times in /proc (USER_HZ).
const clockTick = 10 * time.Millisecond

// childrenTime returns the processor time of the children that a process has waited for, or 0 if it has exited.
func childrenTime(pid int) time.Duration {
	process, err := procfs.NewProc(pid)
	if err != nil {
		return 0
	}

	stat, err := process.Stat()
	if err != nil {
		return 0
	}
	return time.Duration(stat.CUTime+stat.CSTime) * clockTick
}

// processClock is the clock of a process's own processor time, exact to the nanosecond where the ticks in
// /proc are not (MAKE_PROCESS_CPUCLOCK in linux/posix-timers.h).
func processClock(pid int) int32 {
	const scheduled = 2 // CPUCLOCK_SCHED
	return int32(^pid<<3 | scheduled)
}
