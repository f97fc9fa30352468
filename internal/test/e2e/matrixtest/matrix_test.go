// Package matrixtest runs the few rows of the matrix that CI has time for. `make matrix` runs all.
package matrixtest

import (
	"fmt"
	"os"
	"sync"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/matrix/site"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "matrixtest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedIPVS, lab.NeedIptables)
}

// A fault in one of these rows lasts until its end, so a busy host can neither cause nor hide it.
var rows = []string{"udp-beside-mh", "reused-ports-conntrack", "default-route", "dr,ipv6,persistent,http-check,lasting,failover"}

func TestDefaultsAreNoWorseThanPlainIPVS(t *testing.T) {
	testmark.Long(t)
	l := site.Lab{Agent: lab.Program("lvs-agent")}

	// The rows mostly wait, and t.Parallel would run only one at a time on a guest's single CPU.
	var running sync.WaitGroup
	defer running.Wait()
	for _, name := range rows {
		r, err := matrix.ParseRow(name)
		if err != nil {
			t.Fatal(err)
		}

		running.Go(func() {
			if result := l.Try(t.Context(), r); result.Verdict() == matrix.Passed {
				t.Log(result)
			} else {
				t.Errorf("%s\nThis repeats it with logs: make matrix MATRIX=%s", result, name)
			}
		})
	}
}
