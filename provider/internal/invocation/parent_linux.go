package invocation

import (
	"os"
	"strings"
)

// parentProcess returns the parent's executable, and its arguments after the program's name.
func parentProcess() (executable string, arguments []string) {
	// /proc may belong to an outer PID namespace, in which os.Getppid names another process.
	status, _ := os.ReadFile("/proc/self/status")
	for line := range strings.Lines(string(status)) {
		if pid, isParent := strings.CutPrefix(line, "PPid:"); isParent {
			dir := "/proc/" + strings.TrimSpace(pid)
			commandLine, _ := os.ReadFile(dir + "/cmdline")
			return dir + "/exe", strings.Split(strings.TrimSuffix(string(commandLine), "\x00"), "\x00")[1:]
		}
	}
	return "", nil
}
