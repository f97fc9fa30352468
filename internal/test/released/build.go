// Package released supports the tests of compatibility with what has been released. It builds the previous release, and
// compares recorded data with what the current code reads from it. It imports no product code.
package released

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// The previous release, which is the only one that tests build.
const (
	Version = "0.10.0"
	commit  = "adff0304"
)

// Recorded returns the releases whose ledgers and short-lived records the tests have.
func Recorded() []string { return []string{"0.9.0", Version} }

// Provider returns the directory of the previous release's provider.
func Provider(t *testing.T) string {
	t.Helper()
	tree, ok := Build(t, "provider", `CGO_ENABLED=0 go build -ldflags="-w -X main.version=$RELEASE" -o bin/ .`)
	if !ok {
		Unavailable(t)
	}
	return filepath.Join(tree, "bin")
}

// Unavailable skips a test that needs the previous release.
func Unavailable(t *testing.T) {
	t.Helper()
	testmark.Unavailable(t, "release "+Version+" in the Git history")
}

// Build runs a script in a copy of the previous release's source, once per clone and name, and returns that directory. The
// script gets the version as $RELEASE, and the current source as $ROOT. ok is false if the Git history lacks the release.
func Build(t *testing.T, name, script string) (tree string, ok bool) {
	t.Helper()
	root := moduleRoot(t)
	tree = filepath.Join(root, "bin", "released-"+Version, name)
	built := filepath.Join(tree, ".built")
	if _, err := os.Stat(built); err == nil {
		return tree, true
	}
	if exec.CommandContext(t.Context(), "git", "-C", root, "cat-file", "-e", commit+"^{commit}").Run() != nil {
		return "", false
	}
	if err := os.MkdirAll(tree, 0o755); err != nil {
		t.Fatal(err)
	}

	// Tests of several packages may need the same build at once.
	steps := []string{"[ ! -e .built ] || exit 0", `git -C "$ROOT" archive ` + commit + " | tar -x", script, "touch .built"}
	cmd := exec.CommandContext(t.Context(), "flock", "--close", tree, "bash", "-euo", "pipefail", "-c", strings.Join(steps, "\n"))
	cmd.Dir, cmd.Env = tree, append(os.Environ(), "ROOT="+root, "RELEASE="+Version, "MAKEFLAGS=")
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build the %s of release %s: %v\n%s", name, Version, err, output)
	}
	return tree, true
}

func moduleRoot(t *testing.T) string {
	t.Helper()
	dir, err := os.Getwd()
	for ; err == nil && dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir
		}
	}
	t.Fatalf("find go.mod above the working directory: %v", err)
	return ""
}
