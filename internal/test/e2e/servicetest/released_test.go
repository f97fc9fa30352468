package servicetest

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/released"
)

const repository = "../../../.."

// `make lab-build` runs this first, so that no compiler runs alongside the VMs.
func TestPackageAndPreviousReleaseBuild(t *testing.T) {
	releasedPackage(t)
	released.Provider(t)
}

// buildReleasedPackage runs the previous release's own `make packages`.
func buildReleasedPackage(t *testing.T) (tree string, ok bool) {
	t.Helper()
	_, err := builtPackage() // which installs nfpm
	must(t, err)
	return released.Build(t, "package", `make packages GOTOOLCHAIN=local -o "$ROOT/bin/tools/nfpm" TOOLS="$ROOT/bin/tools" `+
		`PACKAGE_VERSION="$RELEASE" PACKAGE_FORMATS=deb PACKAGE_ARCHS=`+runtime.GOARCH)
}

// releasedPackage returns the Debian package of the previous release.
func releasedPackage(t *testing.T) string {
	t.Helper()
	tree, ok := buildReleasedPackage(t)
	if !ok {
		released.Unavailable(t)
	}
	return filepath.Join(tree, fmt.Sprintf("bin/packages/lvs-agent_%s_%s.deb", released.Version, runtime.GOARCH))
}

// releasedTree returns the agent of the previous release and its source directory. In a clone without that commit, it returns
// the current ones.
func releasedTree(t *testing.T) (program, tree string) {
	t.Helper()
	tree, ok := buildReleasedPackage(t)
	if !ok {
		t.Run("released version", released.Unavailable)
		return lab.Program("lvs-agent"), repository
	}
	return filepath.Join(tree, "bin/package-files/lvs-agent"), tree
}

// withReleasedProvider returns the prefix that makes a Terraform command use the provider of the previous release.
func withReleasedProvider(t *testing.T) string {
	t.Helper()
	settings := filepath.Join(t.TempDir(), "released.tfrc")
	const override = "provider_installation {\n  dev_overrides {\n    \"lvs-director/lvs\" = %q\n  }\n}\n"
	must(t, os.WriteFile(settings, fmt.Appendf(nil, override, released.Provider(t)), 0o600))
	return fmt.Sprintf("TF_CLI_CONFIG_FILE=%q ", settings)
}
