// Package machinetest tests agents on a machine whose wall clock or kernel modules change. These belong to the whole
// machine, so the tests run in a guest of their own.
package machinetest

import (
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../..", "machinetest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedRoot, lab.NeedOwnMachine)
}
