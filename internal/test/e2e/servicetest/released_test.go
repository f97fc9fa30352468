package servicetest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	firstRelease    = "0.1.0"
	previousRelease = "0.8.0"
	repository      = "../../../.."
)

var releaseCommits = map[string]string{
	"0.1.0": "6bde822", "0.2.0": "7a2eca3", "0.3.0": "7154154a", "0.4.0": "5afcfebb", "0.5.0": "3d38ecaf", "0.6.0": "68096810",
	"0.7.0": "7a263206",
	"0.8.0": "fa051b43",
}

// `make lab-build` runs this first, so that no compiler runs alongside the VMs.
func TestPackageAndReleasedAgentBuild(t *testing.T) {
	releasedTree(t)
	_, err := builtPackage()
	must(t, err)
	releasedPackage(t, previousRelease)
	releasedPackage(t, "0.5.0") // the last one without the shutdown unit
	if os.Getenv("LVS_ALL_CASES") != "" {
		releasedPackage(t, "0.6.0")
		releasedPackage(t, "0.7.0")
		releasedPackage(t, "0.4.0")
		releasedPackage(t, "0.3.0")
		releasedPackage(t, "0.2.0")
	}
}

// releasedTree returns the agent of the first release and its source directory. In a clone without that commit, it returns
// the current ones.
func releasedTree(t *testing.T) (program, tree string) {
	t.Helper()
	program = buildRelease(t, firstRelease, "lvs-agent", `CGO_ENABLED=0 go build -ldflags="-w -X main.version=$RELEASE" ./agent/cmd/lvs-agent`)
	if program == "" {
		t.Run("released version", func(t *testing.T) {
			testmark.Unavailable(t, "release "+firstRelease+" in the Git history; upgrading from the current version instead")
		})
		return lab.Program("lvs-agent"), repository
	}
	return program, filepath.Dir(program)
}

// releasedPackage returns the Debian package of a release, built by that release's Makefile.
func releasedPackage(t *testing.T, release string) string {
	t.Helper()
	_, err := builtPackage() // which installs nfpm
	must(t, err)
	deb := buildRelease(t, release, fmt.Sprintf("bin/packages/lvs-agent_%s_%s.deb", release, runtime.GOARCH),
		`make packages GOTOOLCHAIN=local -o "$ROOT/bin/tools/nfpm" TOOLS="$ROOT/bin/tools" `+
			`PACKAGE_VERSION="$RELEASE" PACKAGE_FORMATS=deb PACKAGE_ARCHS=`+runtime.GOARCH)
	if deb == "" {
		testmark.Unavailable(t, "release "+release+" in the Git history")
	}
	return deb
}

// buildRelease runs a script in a release's source, once per clone. It returns the product's path, or "" without the history.
func buildRelease(t *testing.T, release, product, script string) string {
	t.Helper()
	root, err := filepath.Abs(repository)
	must(t, err)
	dir, commit := filepath.Join(root, "bin", "released-"+release), releaseCommits[release]
	product = filepath.Join(dir, product)
	if _, err := os.Stat(product); err == nil {
		return product
	}
	if exec.CommandContext(t.Context(), "git", "-C", root, "cat-file", "-e", commit+"^{commit}").Run() != nil {
		return ""
	}
	must(t, os.MkdirAll(dir, 0o755))
	cmd := exec.CommandContext(t.Context(), "bash", "-euo", "pipefail", "-c", `git -C "$ROOT" archive `+commit+" | tar -x\n"+script)
	cmd.Dir, cmd.Env = dir, append(os.Environ(), "ROOT="+root, "RELEASE="+release, "MAKEFLAGS=")
	if output, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("build release %s: %v\n%s", release, err, output)
	}
	return product
}
