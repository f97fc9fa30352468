package trial

import (
	"os"
	"regexp"
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestDecisionRecordListsTheRulesInOrder(t *testing.T) {
	t.Parallel()
	record, err := os.ReadFile("../../../docs/decisions/applying-changes.md")
	if err != nil {
		t.Fatal(err)
	}

	var documented []string
	for _, row := range regexp.MustCompile(`(?m)^\| \d+\. (.+?) \|`).FindAllSubmatch(record, -1) {
		documented = append(documented, string(row[1]))
	}

	var implemented []string
	for _, r := range rulesBeforeTrial {
		implemented = append(implemented, r.name)
	}

	if diff := cmp.Diff(implemented, documented); diff != "" {
		t.Errorf("rules (-implemented +documented):\n%s", diff)
	}
}
