package probe

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// cgroupRoots are where systemd mounts the cgroup v2 hierarchy: the second one on hosts that also have v1.
var cgroupRoots = []string{"/sys/fs/cgroup", "/sys/fs/cgroup/unified"}

// unitProcesses is the cgroup.events file of a running service. It shows that the service has died while systemd cannot
// be queried. The zero value knows nothing.
type unitProcesses string

// processesIn returns the zero value unless a control group is visible and has processes.
func processesIn(controlGroup string, roots []string) unitProcesses {
	if controlGroup == "" {
		return ""
	}
	for _, root := range roots {
		path := filepath.Join(root, controlGroup, "cgroup.events")
		if events, err := os.ReadFile(path); err == nil && strings.Contains(string(events), "populated 1") {
			return unitProcesses(path)
		}
	}
	return ""
}

// gone reports whether all processes are known to have exited.
func (p unitProcesses) gone() bool {
	if p == "" {
		return false
	}
	events, err := os.ReadFile(string(p))
	return errors.Is(err, fs.ErrNotExist) || strings.Contains(string(events), "populated 0")
}

// evidence returns whether a process is known to run.
func (p unitProcesses) evidence() spec.UnitEvidence {
	if events, err := os.ReadFile(string(p)); err == nil && strings.Contains(string(events), "populated 1") {
		return spec.UnitRunning
	}
	return spec.UnitUnknown
}
