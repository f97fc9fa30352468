package main

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedGuest, lab.NeedIPVSAdm) }

func TestDemoPassesOnAKernel(t *testing.T) {
	testmark.Long(t)
	wantDemo(t, "./internal/tools/demo/cmd/demo", "kernel.\n")
}

func TestDemoIsSimulatedIfNoGuestBoots(t *testing.T) {
	testmark.Long(t)
	if lab.TryHost() == nil {
		wantDemo(t, "./agent/sim/cmd/demo", "(no real kernel).\n") // this host never falls back
		return
	}

	broken := t.TempDir()
	if err := os.Symlink("/bin/false", filepath.Join(broken, "linux.uml")); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", broken+":"+os.Getenv("PATH"))
	wantDemo(t, "./internal/tools/demo/cmd/demo", "(no real kernel).\n")
}

// wantDemo runs a demo in the repository, and checks how its output ends.
func wantDemo(t *testing.T, command, ending string) {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "go", "run", command)
	cmd.Dir = "../../../../.."
	if output, err := cmd.CombinedOutput(); err != nil || !strings.HasSuffix(string(output), ending) {
		t.Errorf("error %v, want the ending %q:\n%s", err, ending, output)
	}
}
