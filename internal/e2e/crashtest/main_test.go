// Package crashtest kills the agent at critical points, and fills or damages its disk. Afterwards every acknowledged
// write must be there, any other write wholly or not at all, and the kernel must have what the disk has.
package crashtest

import (
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/director"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../..", "crashtest", "-tags", "grpcnotrace,failpoints"); err != nil {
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
	ca, err := lab.NewCA(dir)
	if err != nil {
		t.Fatal(err)
	}
	host := lab.Start(t).Host(t, "d1", "192.0.2.11/24")
	return director.Agent{Binary: lab.Program("lvs-agent"), Dir: dir, CA: ca, Token: "secret",
		Options: options}.Director(t, host, "192.0.2.11")
}
