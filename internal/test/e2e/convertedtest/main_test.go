// Package convertedtest compares the behavior of keepalived with that of agents that run the output of lvs-agent
// convert. Both run on identical, separate networks and go through the same events.
package convertedtest

import (
	"flag"
	"fmt"
	"os"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "convertedtest"); err != nil {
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
