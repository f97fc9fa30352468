package main

import (
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
	"github.com/lvs-director/terraform-provider-lvs/internal/tools/bench"
)

func TestMain(m *testing.M) {
	if os.Getenv(jobVariable) != "" {
		main()
	}
	lab.Main(m, lab.NeedGuest, lab.NeedRouters, lab.NeedIptables)
}

// withPrograms builds the agent and the provider, and adds the flags that every test needs.
func withPrograms(t *testing.T, arguments ...string) []string {
	t.Helper()
	if err := lab.BuildPrograms("../../../../..", "model-test"); err != nil {
		t.Fatal(err)
	}
	bin := filepath.Dir(lab.Program("lvs-agent"))
	return append(arguments, "-bin", bin, "-logs", filepath.Join(bin, "model-logs", t.Name()),
		"-terraform", cmp.Or(os.Getenv("TERRAFORM"), "terraform"), "-shrink", "0s")
}

// runModel runs the command without shrinking, and returns its output if it has the wanted exit status.
func runModel(t *testing.T, want int, arguments ...string) string {
	t.Helper()
	arguments = withPrograms(t, arguments...)
	t.Parallel()
	var output lab.LogBuffer
	status, err := run(t.Context(), &output, arguments)
	t.Log(output.String())
	if err != nil || status != want {
		violation := regexp.MustCompile(`FAIL .*\n.*`).FindString(output.String())
		t.Fatalf("exit status %d, want %d; error: %v\n%s", status, want, err, violation)
	}
	return output.String()
}

func TestFixedSeedHasNoViolation(t *testing.T) {
	testmark.Long(t)
	runModel(t, 0, "-seed", "1", "-edits", "12")
}

func TestOracleNoticesAnUnverifiedMistake(t *testing.T) {
	testmark.Long(t)
	const sequence = "single/group/1: virtual_server.recommended=false; virtual_server.health_check.http.path=/health"
	output := runModel(t, bench.StatusMissed, "-unverified", "-replay", sequence)
	for _, want := range []string{`violates "mistakes fail"`, `violates "new connections are served"`, "-replay '" + sequence} {
		if !strings.Contains(output, want) {
			t.Errorf("the output lacks %q", want)
		}
	}
}
