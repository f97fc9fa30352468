// Package machinetest tests agents on a host whose wall clock or kernel modules change. These changes affect the whole
// kernel, so the tests run in a dedicated guest.
package machinetest

import (
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "machinetest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedRoot, lab.NeedOwnMachine)
}
