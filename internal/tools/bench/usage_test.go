package bench

import (
	"os/exec"
	"syscall"
	"testing"
)

func TestUsageIncludesChildrenThatHaveExited(t *testing.T) {
	t.Parallel()
	// The child is killed after a second of CPU time. Its parent then reports that, and waits.
	daemon := exec.CommandContext(t.Context(), "sh", "-c", `sh -c 'ulimit -t 1; while :; do :; done'; echo; read -r line`)
	daemon.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	input, err := daemon.StdinPipe()
	if err != nil {
		t.Fatal(err)
	}
	output, err := daemon.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}

	if err := daemon.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _, _ = input.Close(), daemon.Wait() })
	if _, err := output.Read(make([]byte, 1)); err != nil {
		t.Fatal(err)
	}

	used := UsageOf(daemon.Process.Pid)
	if seconds := used.Children.Seconds(); seconds < 0.5 || seconds > 2 || used.Time > used.Children/2 {
		t.Errorf("got %+v, want about a second in Children only", used)
	}
}
