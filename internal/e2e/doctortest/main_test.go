// Package doctortest makes each cause that lvs-agent doctor knows on a pair of directors, and has it found there.
package doctortest

import (
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../..", "doctortest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedIPVS, lab.NeedIPVSAdm, lab.NeedIptables, lab.NeedKeepalived, lab.NeedOwnMachine)
}
