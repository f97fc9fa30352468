package servicetest

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/machine"
)

// installPackaging installs the files of agent/packaging at their documented paths.
func installPackaging(t *testing.T, m *machine.Machine, tree string) {
	t.Helper()
	installFile(t, m, filepath.Join(tree, "agent/packaging/lvs-agent.service"), "/etc/systemd/system/lvs-agent.service",
		0o644)
	installFile(t, m, filepath.Join(tree, "agent/packaging/lvs-agent.sysusers"), "/usr/lib/sysusers.d/lvs-agent.conf",
		0o644)
}

// installFile copies a file to the VM.
func installFile(t *testing.T, m *machine.Machine, from, to string, mode os.FileMode) {
	t.Helper()
	f, err := os.Open(from)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = f.Close() }()
	if err := m.WriteFile(t.Context(), to, f, mode); err != nil {
		t.Fatal(err)
	}
}

// shell runs a script as root, and returns its output. The script stops at the first command that fails.
func shell(t *testing.T, m *machine.Machine, script string) string {
	t.Helper()
	output, err := m.Output(t.Context(), "sh", "-ec", script)
	if err != nil {
		t.Fatalf("%v\n%s", err, output)
	}
	return output
}

func copyFile(t *testing.T, from, to string) {
	t.Helper()
	data, err := os.ReadFile(from)
	must(t, err, os.WriteFile(to, data, 0o600))
}

func must(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}
