// Package doctortest reproduces each finding of lvs-agent doctor on a pair of directors, and checks that it is
// reported.
package doctortest

import (
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "doctortest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedIPVS, lab.NeedIPVSAdm, lab.NeedIptables, lab.NeedKeepalived, lab.NeedOwnMachine)
}
