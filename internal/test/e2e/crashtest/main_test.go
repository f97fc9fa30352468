// Package crashtest kills the agent at critical points, and fills or corrupts its disk. Afterward, every acknowledged
// write must be present, any other write must be either complete or absent, and the kernel must match the disk.
package crashtest

import (
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/director"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/fixture"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "crashtest", "-tags", "grpcnotrace,failpoints"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedIPVS, lab.NeedIPVSAdm)
}

// install makes a director whose files are in dir.
func install(t *testing.T, dir string) *director.Director {
	t.Helper()
	return installWith(t, dir, "")
}

// installWith does the same with options in agent.hcl.
func installWith(t *testing.T, dir, options string) *director.Director {
	t.Helper()
	return fixture.MustSite(t, fixture.Config{Dir: dir, Options: options}, 1).Directors[0]
}
