package ownership

import (
	"os"
	"strconv"
	"strings"
	"testing"
)

func TestRunIncludesTheStartOfTheParent(t *testing.T) {
	started := processStat(strconv.Itoa(os.Getppid()), statStartTime)
	if got := parentStart(); started == "" || !strings.HasSuffix(got, " "+started) {
		t.Errorf("parentStart() = %q, want the start time %q", got, started)
	}

	host, _ := os.Hostname()
	plan, apply := NewOrigin(), NewOrigin()
	if plan.Run != apply.Run {
		t.Error("two providers of one Terraform process have different run IDs")
	}
	if plan.Run == shortHash(plan.Workspace, host, strconv.Itoa(os.Getppid())) {
		t.Error("the run ID has only the parts that repeat in containers")
	}
}

func TestStatFieldSkipsTheProgramName(t *testing.T) {
	const stat = "7 (terra) form (1) S 6 7 7 0 -1 4194304 1 0 0 0 0 0 0 0 20 0 1 0 4242 8192\n"
	if parent, started := statField(stat, statParent), statField(stat, statStartTime); parent != "6" || started != "4242" {
		t.Errorf("parent %q, started at %q", parent, started)
	}
	if got := statField("", statParent); got != "" {
		t.Errorf("an unreadable status has the parent %q", got)
	}
}

func TestTruncatedStatHasNoField(t *testing.T) {
	if got := statField("7 (terraform) S", statParent); got != "" {
		t.Errorf("the parent is %q, want none", got)
	}
}
