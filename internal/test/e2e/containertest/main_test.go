// Package containertest runs the agent's image with the files of examples/container, on VMs with real container engines.
package containertest

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"sync"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const (
	root = "../../../.."
	// tag is the image's tag for the version that builtImages sets.
	tag   = "1.0.0_test"
	image = "localhost/lvs-agent:" + tag
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedMachine) }

// builtImages returns the output directory of make container.
var builtImages = sync.OnceValues(func() (string, error) {
	const dir = "bin/containertest"
	cmd := exec.Command("make", "-C", root, "container", "IMAGES="+dir, "PACKAGE_ARCHS="+runtime.GOARCH, "PACKAGE_VERSION=1.0.0+test")
	// This replaces the flags of a make that runs the tests, and accepts the test's own Go even if it is unpatched.
	cmd.Env = append(os.Environ(), "MAKEFLAGS=GOTOOLCHAIN=local")
	if output, err := cmd.CombinedOutput(); err != nil {
		return "", fmt.Errorf("make container: %w\n%s", err, output)
	}
	return filepath.Abs(filepath.Join(root, dir))
})
