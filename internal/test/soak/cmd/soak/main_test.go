package main

import (
	"cmp"
	"os"
	"os/exec"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

// commandVariable makes the test binary act as the command, which starts itself again in the guest.
const commandVariable = "LVS_SOAK_COMMAND"

func TestMain(m *testing.M) {
	if os.Getenv(commandVariable) != "" {
		main()
	}
	lab.Main(m, lab.NeedGuest, lab.NeedKeepalived)
}

func TestFixedSeedBreaksNoRule(t *testing.T) {
	testmark.Long(t)
	if err := lab.BuildPrograms("../../../../..", "soak-test"); err != nil {
		t.Fatal(err)
	}
	cmd := exec.CommandContext(t.Context(), os.Args[0], "-seed", "1", "-duration", "2m", "-shrink", "0s", "-agent", lab.Program("lvs-agent"),
		"-provider", lab.Program("terraform-provider-lvs"), "-terraform", cmp.Or(os.Getenv("TERRAFORM"), "terraform"))
	cmd.Env = append(os.Environ(), commandVariable+"=1", "GOGC=") // a rule checks the agent's memory with its own setting
	output, err := cmd.CombinedOutput()
	if t.Logf("%s", output); err != nil {
		t.Error(err)
	}
}
