package probetest

import (
	"os"
	"os/exec"
	"path/filepath"
	"testing"
)

// Program returns the path of a program with a unique name that sleeps until it is killed.
func Program(t *testing.T, name string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	sleep, err := exec.LookPath("sleep")
	if err == nil {
		var text []byte
		if text, err = os.ReadFile(sleep); err == nil {
			err = os.WriteFile(path, text, 0o755)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	return path
}

// Start starts a program that runs until end is called or the test finishes.
func Start(t *testing.T, path string, arguments ...string) (end func()) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), path, arguments...)
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	end = func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	}
	t.Cleanup(end)
	return end
}
