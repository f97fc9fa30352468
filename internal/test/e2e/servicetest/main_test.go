// Package servicetest tests the agent as a systemd service on VMs.
package servicetest

import (
	"flag"
	"fmt"
	"os"
	"runtime"
	"strconv"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "servicetest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	// A test has up to two VMs, and each can keep a CPU busy.
	if err := flag.Set("test.parallel", strconv.Itoa(max(1, runtime.NumCPU()/2))); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedMachine)
}
