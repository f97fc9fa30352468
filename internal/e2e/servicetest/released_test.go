package servicetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/testmark"
)

// releasedCommit is the released version, from which users upgrade.
const releasedCommit = "6bde822"

// `make lab-build` runs this first, so that no compiler runs alongside the VMs.
func TestPackageAndReleasedAgentBuild(t *testing.T) {
	releasedTree(t)
	if _, err := builtPackage(); err != nil {
		t.Fatal(err)
	}
}

// releasedTree returns the program of the released version, and a folder with its source. They are made once in each
// clone, from the history. In a clone without that commit it returns the current version instead.
func releasedTree(t *testing.T) (program, tree string) {
	t.Helper()
	const root = "../../.."
	dir, err := filepath.Abs(root + "/bin/released-" + releasedCommit)
	if err != nil {
		t.Fatal(err)
	}
	program = filepath.Join(dir, "lvs-agent")
	if _, err := os.Stat(program); err == nil {
		return program, dir
	}
	if err := exec.CommandContext(t.Context(), "git", "-C", root, "cat-file", "-e", releasedCommit+
		"^{commit}").Run(); err != nil {
		t.Run("released version", func(t *testing.T) {
			testmark.Unavailable(t, "commit "+releasedCommit+" in the Git history; upgrading from the current version instead")
		})
		return lab.Program("lvs-agent"), root
	}
	if err := os.MkdirAll(dir, 0o755); err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct{ in, line string }{
		{root, fmt.Sprintf("git archive %s go.mod go.sum agent internal | tar -x -C '%s'", releasedCommit, dir)},
		{dir, "CGO_ENABLED=0 go build -ldflags='-w -X main.version=" + releasedCommit +
			"' -o lvs-agent ./agent/cmd/lvs-agent"},
	} {
		cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", c.line)
		cmd.Dir = c.in
		if output, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("build the released version: %v\n%s", err, output)
		}
	}
	return program, dir
}
