package main

import (
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"

	"github.com/KimMachineGun/automemlimit/memlimit"
)

// heapGrowth is how much the heap grows between two garbage collections, in percent. An agent keeps much and makes little
// garbage: with 50 in the place of 100, and 10,000 servers that are checked each second, it has 42 MB of memory beside its
// program, and not 57 MB, and takes a hundredth of a core more.
const heapGrowth = 50

// limitMemory sets Go's memory limit according to the agent's control group. Otherwise the kernel could kill the agent
// although garbage collection would have freed memory. GOMEMLIMIT and GOGC in the environment have precedence.
func limitMemory(log *slog.Logger) error {
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(heapGrowth)
	}
	limit, err := memlimit.Set()
	if err != nil {
		return fmt.Errorf("determine the memory limit: %w", err)
	}
	log.Debug("memory limit set", "bytes", limit)
	return nil
}
