package ownership

import (
	"os"
	"strings"
)

// The numbers of fields in /proc/PID/stat, as in proc(5).
const (
	statAfterName = 3
	statParent    = 4
	statStartTime = 22
)

// parentStart distinguishes the parent process from all others that have had its ID. The start time counts clock ticks
// since boot, and two containers can start in the same tick, so the boot and the PID namespace are part of it.
func parentStart() string {
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id")
	namespace, _ := os.Readlink("/proc/self/ns/pid")

	// /proc may belong to an outer PID namespace, in which os.Getppid names another process.
	parent := processStat("self", statParent)

	return strings.Join([]string{string(boot), namespace, processStat(parent, statStartTime)}, " ")
}

// processStat returns a field of a process's status, or "".
func processStat(pid string, number int) string {
	stat, _ := os.ReadFile("/proc/" + pid + "/stat")
	return statField(string(stat), number)
}

// statField returns a field after the program's name, which can contain spaces and parentheses.
func statField(stat string, number int) string {
	fields := strings.Fields(stat[strings.LastIndexByte(stat, ')')+1:])
	if number-statAfterName >= len(fields) {
		return ""
	}

	return fields[number-statAfterName]
}
