package probe

import (
	"os"
	"syscall"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/sandbox"
)

// The sandbox starts this binary again as the supervisor of its programs.
func TestMain(m *testing.M) {
	if sandbox.IsSupervisor(os.Args) {
		_ = sandbox.Supervise(os.Stdin, os.Stdout)
		syscall.Exit(0) // os.Exit would wait a second with the race detector
	}
	os.Exit(m.Run())
}
