// Package process finds the programs that run in this network namespace. It does not know why they matter.
package process

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/prometheus/procfs"
)

// Process is a running process.
type Process struct {
	procfs.Proc
	// Arguments starts with the program's path.
	Arguments []string
}

// Program returns the program's name, without its directory.
func (p Process) Program() string { return filepath.Base(p.Arguments[0]) }

// Find returns the processes of some programs.
func Find(programs ...string) (running []Process, err error) {
	// Each network namespace has its own inode for this file. Unlike ns/net, it is visible to other users.
	here, err := os.Stat("/proc/self/net/dev")
	if err != nil {
		return nil, err
	}

	all, err := procfs.AllProcs()
	if err != nil {
		return nil, err
	}
	for _, p := range all {
		arguments, _ := p.CmdLine() // empty for a kernel thread, or if the process has exited
		found := Process{p, arguments}
		if len(arguments) == 0 || !slices.Contains(programs, found.Program()) {
			continue
		}
		if there, err := os.Stat(fmt.Sprintf("/proc/%d/net/dev", p.PID)); err == nil && os.SameFile(here, there) {
			running = append(running, found)
		}
	}
	return running, nil
}

// Agents returns the processes of lvs-agent run, except in development mode.
func Agents() (agents []Process, err error) {
	running, err := Find("lvs-agent")
	for _, p := range running {
		if len(p.Arguments) > 1 && p.Arguments[1] == "run" && !slices.Contains(p.Arguments, "--dev") {
			agents = append(agents, p)
		}
	}
	return agents, err
}
