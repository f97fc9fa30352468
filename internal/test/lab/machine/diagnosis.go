package machine

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/internal/proctree"
)

// Diagnose reports whether the VM runs commands before ctx expires. The details list its processes if it does, and the
// state of its kernel as seen from the host if it does not.
func (m *Machine) Diagnose(ctx context.Context) (responsive bool, details string) {
	m.mu.Lock()
	kernel := m.kernel
	m.mu.Unlock()
	if kernel == nil {
		return false, "powered off\n"
	}
	var report strings.Builder
	_, err := m.Run(ctx, Command{Argv: []string{"sh", "-c", listProcesses}, Stdout: &report})
	if err != nil {
		fmt.Fprintf(&report, "%v\nhost processes:\n%s", err, hostProcesses(kernel.PID))
	}
	var ran, waited time.Duration
	stat, _ := os.ReadFile(fmt.Sprintf("/proc/%d/schedstat", kernel.PID)) // not every kernel has it
	if _, err := fmt.Sscan(string(stat), &ran, &waited); err == nil {
		fmt.Fprintf(&report, "the VM's kernel has run for %s and waited %s for a host CPU\n", ran.Round(time.Second), waited.Round(time.Second))
	}
	return err == nil, report.String() + "console:\n" + kernel.Console.String()
}

// listProcesses prints the ID, name and state of each process that is not a kernel thread.
const listProcesses = `cut -d ' ' -f 1-4 /proc/[0-9]*/stat | sed -n '/ 2$/!s/ [0-9]*$//p'`

// hostProcesses lists what a process and its descendants are blocked in, one per line.
func hostProcesses(root int) string {
	family, err := proctree.Descendants(root)
	if err != nil {
		return err.Error() + "\n"
	}
	var list strings.Builder
	for _, pid := range family {
		fmt.Fprint(&list, pid)
		for _, file := range []string{"wchan", "syscall"} {
			text, _ := os.ReadFile(fmt.Sprintf("/proc/%d/%s", pid, file)) // the process may have exited
			fmt.Fprintf(&list, " %s=%q", file, strings.TrimSpace(string(text)))
		}
		list.WriteByte('\n')
	}
	return list.String()
}
