// Package convertedtest compares what keepalived does with a keepalived.conf, and what agents do with the configuration
// that lvs-agent convert makes of it. Both run on networks of their own that are alike, and the same happens to both.
package convertedtest

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/lab"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../..", "convertedtest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	// They wait for timers half of the time, and a guest has one processor.
	if err := flag.Set("test.parallel", "2"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedIPVS, lab.NeedIPVSAdm, lab.NeedKeepalived)
}
