package wiretest

import (
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// TestMain runs a director if a test has started this binary as one.
func TestMain(m *testing.M) {
	if os.Getenv(directorVariable) != "" {
		os.Exit(directorMain())
	}
	lab.Main(m, lab.NeedRoot, lab.NeedRouters)
}
