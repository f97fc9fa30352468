package sandbox

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/sys/unix"
)

// The sandbox starts this binary again as the supervisor of its programs.
func TestMain(m *testing.M) {
	if IsSupervisor(os.Args) {
		_ = Supervise(os.Stdin, os.Stdout)
		syscall.Exit(0) // os.Exit would wait a second with the race detector
	}
	unix.Umask(0o022) // the sandbox rejects directories that the group can write
	os.Exit(m.Run())
}

// service returns a command that runs this test binary like the agent's service: as an ordinary user with its
// capabilities (agent/packaging/lvs-agent.service).
func service(t *testing.T, arguments ...string) *exec.Cmd {
	t.Helper()
	const user = 65533
	dir := t.TempDir()
	if err := errors.Join(os.Chown(dir, user, user), os.Chmod(filepath.Dir(dir), 0o755)); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), self, arguments...)
	cmd.Dir, cmd.Env = "/", append(os.Environ(), "TMPDIR="+dir)
	cmd.SysProcAttr = &syscall.SysProcAttr{
		Credential: &syscall.Credential{Uid: user, Gid: user},
		AmbientCaps: []uintptr{
			unix.CAP_NET_ADMIN, unix.CAP_NET_RAW, unix.CAP_SYS_NICE,
			unix.CAP_SETUID, unix.CAP_SETGID, unix.CAP_KILL, unix.CAP_SETPCAP,
		},
	}
	return cmd
}
