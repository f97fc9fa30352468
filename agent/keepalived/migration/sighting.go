package migration

import (
	"os"
	"slices"

	"github.com/prometheus/procfs"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/process"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// sighting is what the agent knows about a running keepalived.
type sighting struct {
	file    string
	managed spec.Desired
	// inContainer means that keepalived's file may differ from the one that the agent has read at the same path.
	inContainer bool
	// runs reports whether that keepalived is still running.
	runs func() bool
}

// readSighting also describes the process if only its file cannot be read.
func readSighting() (sighting, error) {
	k, err := Find()
	if err != nil {
		return sighting{}, err
	}

	seen := sighting{
		file:        k.Input.File,
		inContainer: rootOf(k.processes[0].PID) != rootOf(os.Getpid()),
		runs:        func() bool { return slices.ContainsFunc(k.processes, isAlive) },
	}

	expected, err := k.Expect()
	if err == nil {
		seen.managed = expected.Desired()
	}
	return seen, err
}

func isAlive(p process.Process) bool {
	const zombie = "Z"
	stat, err := p.Stat()
	return err == nil && stat.State != zombie
}

// rootOf identifies the root file system of a process. Unlike /proc/PID/root, mountinfo is visible to other users.
func rootOf(pid int) (root string) {
	mounts, _ := procfs.GetProcMounts(pid) // it may have exited
	for _, m := range mounts {
		if m.MountPoint == "/" {
			root = m.MajorMinorVer + m.Root
		}
	}
	return root
}
