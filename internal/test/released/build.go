// Package released supports the tests of compatibility with what has been released. It builds the previous release, and
// compares recorded data with what the current code reads from it. It imports no product code.
package released

import (
	"context"
	"errors"
	"fmt"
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

// Build is Tree for a test. ok is false if the Git history lacks the release.
func Build(t *testing.T, name, script string) (tree string, ok bool) {
	t.Helper()
	tree, err := Tree(t.Context(), name, script)
	if err != nil && !errors.Is(err, ErrNoHistory) {
		t.Fatal(err)
	}
	return tree, err == nil
}

// ErrNoHistory means that the source is a shallow clone or an archive.
var ErrNoHistory = errors.New("the Git history lacks release " + Version)

// Tree runs a script in a copy of the previous release's source, once per clone and name, and returns that directory. The
// script gets the version as $RELEASE, and the current source as $ROOT.
func Tree(ctx context.Context, name, script string) (string, error) {
	root, err := moduleRoot()
	if err != nil {
		return "", err
	}

	tree := filepath.Join(root, "bin", "released-"+Version, name)
	if _, err := os.Stat(filepath.Join(tree, ".built")); err == nil {
		return tree, nil
	}
	if exec.CommandContext(ctx, "git", "-C", root, "cat-file", "-e", commit+"^{commit}").Run() != nil {
		return "", ErrNoHistory
	}
	if err := os.MkdirAll(tree, 0o755); err != nil {
		return "", err
	}

	// Tests of several packages may need the same build at once.
	steps := []string{"[ ! -e .built ] || exit 0", `git -C "$ROOT" archive ` + commit + " | tar -x", script, "touch .built"}
	cmd := exec.CommandContext(ctx, "flock", "--close", tree, "bash", "-euo", "pipefail", "-c", strings.Join(steps, "\n"))
	cmd.Dir, cmd.Env = tree, append(os.Environ(), "ROOT="+root, "RELEASE="+Version, "MAKEFLAGS=")
	if output, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build the %s of release %s: %w\n%s", name, Version, err, output)
	}
	return tree, nil
}

func moduleRoot() (string, error) {
	dir, err := os.Getwd()
	if err != nil {
		return "", err
	}

	for ; dir != "/"; dir = filepath.Dir(dir) {
		if _, err := os.Stat(filepath.Join(dir, "go.mod")); err == nil {
			return dir, nil
		}
	}
	return "", errors.New("found no go.mod above the working directory")
}
