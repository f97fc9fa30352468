// Package advicetest causes incidents on a pair of directors, compares the first lines of lvs-agent status with what a
// client gets, and then runs the NEXT command. It reads only what an operator reads. With -v, it prints that.
package advicetest

import (
	"flag"
	"fmt"
	"os"
	"strings"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

var survey = flag.Duration("survey", 0, "instead of checking expectations, read status this long after each fault, and follow it")

func TestMain(m *testing.M) {
	if err := lab.BuildPrograms("../../../..", "advicetest"); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	lab.Main(m, lab.NeedRoot, lab.NeedIptables, lab.NeedRedis, lab.NeedGuest)
}

func TestAdviceWithoutIPVS(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	runAll(t, incidentsWithoutIPVS)
}

// Only this test goes to a guest for IPVS, because the other one would take several times as long there.
func TestAdviceWithIPVS(t *testing.T) {
	testmark.Long(t)
	t.Parallel()
	if lab.HasIPVS() || lab.IsGuest() {
		runAll(t, incidentsWithIPVS)
		return
	}

	self, err := os.Executable()
	must(t, err)
	_, rows, _ := strings.Cut(flag.Lookup("test.run").Value.String(), "/")

	var output lab.LogBuffer
	status, err := lab.Guest{}.Run(t.Context(), &output, self, "-test.v", "-test.run=^"+t.Name()+"$/"+rows, "-survey="+survey.String())
	t.Log(strings.ReplaceAll("in the guest:\n"+output.String(), "\n", "\n| "))
	if status != 0 || err != nil {
		t.Errorf("the guest exited with status %d: %v", status, err)
	}
}

// runAll gives each incident its own pair. They mostly wait for timers, so more run at once than t.Parallel would allow.
func runAll(t *testing.T, incidents []incident) {
	var running errgroup.Group
	running.SetLimit(12)
	if lab.IsGuest() {
		running.SetLimit(2)
	}

	for _, i := range incidents {
		running.Go(func() error {
			t.Run(i.name, i.run)
			return nil
		})
	}
	must(t, running.Wait())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
