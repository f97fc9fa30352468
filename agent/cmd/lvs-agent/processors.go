package main

import (
	"os"
	"runtime"
)

// spareProcessors is added to the number of cores for Go's scheduler.
const spareProcessors = 4

// raiseGOMAXPROCS keeps the thread that sends adverts from waiting for one of the Go scheduler's processors
// (GOMAXPROCS). After a system call a thread needs a free one. If busy goroutines have all of them, it waits until one
// is preempted, which takes 10 ms: a whole advertisement interval. A GOMAXPROCS in the environment has precedence.
func raiseGOMAXPROCS() {
	if os.Getenv("GOMAXPROCS") == "" {
		runtime.GOMAXPROCS(runtime.GOMAXPROCS(0) + spareProcessors)
	}
}
