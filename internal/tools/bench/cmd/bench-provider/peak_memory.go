package main

import (
	"time"

	"github.com/prometheus/procfs"
)

// peakPoll is the time between two readings. The kernel keeps the peak, so only the last moments of a process are missed.
const peakPoll = 100 * time.Millisecond

// watchPeakMemory watches the processes of a program in a working directory. stop returns the highest resident memory that
// any of them has had, in bytes.
func watchPeakMemory(program, dir string) (stop func() int64) {
	result := make(chan int64)
	go func() {
		var peak int64
		for {
			peak = max(peak, peakMemory(program, dir))
			select {
			case result <- peak:
				return
			case <-time.After(peakPoll):
			}
		}
	}()
	return func() int64 { return <-result }
}

// peakMemory skips the processes that exit meanwhile.
func peakMemory(program, dir string) (peak int64) {
	processes, _ := procfs.AllProcs()
	for _, p := range processes {
		executable, _ := p.Executable()
		cwd, _ := p.Cwd()
		if executable != program || cwd != dir {
			continue
		}

		if status, err := p.NewStatus(); err == nil {
			peak = max(peak, int64(status.VmHWM))
		}
	}
	return peak
}
