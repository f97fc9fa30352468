// Package machinetest tests agents on a machine whose wall clock or kernel modules change. These belong to the whole
// machine, so the tests run in a guest of their own.
package machinetest

import (
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/lab/director"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../..", "machinetest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedRoot, lab.NeedOwnMachine)
}

// newAgent returns the settings that the agents of a test have in common.
func newAgent(t *testing.T) director.Agent {
	t.Helper()
	dir := t.TempDir()
	ca, err := lab.NewCA(dir)
	if err != nil {
		t.Fatal(err)
	}
	return director.Agent{Binary: lab.Program("lvs-agent"), Dir: dir, CA: ca, Token: "secret"}
}

// start installs and starts an agent on a host that has the address.
func start(t *testing.T, agent director.Agent, host *lab.Host, address string) *director.Director {
	t.Helper()
	d := agent.Director(t, host, address)
	d.MustStart(t)
	return d
}
