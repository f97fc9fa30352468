package doctor

import (
	"path/filepath"
	"strconv"

	"github.com/prometheus/procfs"
)

// process is a running process.
type process struct {
	id        string
	arguments []string // starts with the program's name
}

// Runs reports whether a program runs in this network namespace.
func Runs(program string) bool {
	running, err := processesHere(program)
	return err == nil && len(running) > 0
}

// processesHere returns the processes of a program in this network namespace. Only root sees other users' processes.
func processesHere(program string) (running []process, err error) {
	self, err := procfs.Self()
	if err != nil {
		return nil, err
	}
	here, err := self.Namespaces()
	if err != nil {
		return nil, err
	}

	all, err := procfs.AllProcs()
	if err != nil {
		return nil, err
	}
	for _, p := range all {
		arguments, _ := p.CmdLine() // empty for a kernel thread, or if the process has exited
		if len(arguments) == 0 || filepath.Base(arguments[0]) != program {
			continue
		}
		if there, err := p.Namespaces(); err == nil && there["net"] == here["net"] {
			running = append(running, process{strconv.Itoa(p.PID), arguments})
		}
	}
	return running, nil
}
