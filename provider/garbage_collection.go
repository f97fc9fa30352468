package provider

import (
	"os"
	"runtime/debug"
)

const (
	// heapGrowth is the GOGC percentage. A plan allocates many short-lived values for large schemas. With 400 instead of
	// 100, the provider uses a quarter less CPU time, and 80 MB more memory for 500 real servers.
	heapGrowth = 400
	// heapLimit is the soft memory limit of the runtime.
	heapLimit = 1 << 30
)

// collectGarbageLessOften trades memory for CPU time, unless the environment configures the garbage collector.
func collectGarbageLessOften() {
	if os.Getenv("GOGC") == "" && os.Getenv("GOMEMLIMIT") == "" {
		debug.SetGCPercent(heapGrowth)
		debug.SetMemoryLimit(heapLimit)
	}
}
