package rules

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// letters returns the causes as the guide abbreviates them.
func (c Cause) letters() (text string) {
	if c&anyMove == anyMove {
		return "All"
	}

	for i, cause := range []Cause{Preemption, Yield, Failover, Resumption, Shutdown, Undo, Apply} {
		if c&cause != 0 {
			text += "PYFRSUA"[i : i+1]
		}
	}
	return text
}

func TestGuideListsTheRulesInOrderWithTheirCauses(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../../../docs/guides/guarantee.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(guide), "## Placement rules")
	section, _, _ = strings.Cut(section, "\n## ")

	var documented, coded []string
	for _, cells := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\| (\\w+) \\|").FindAllStringSubmatch(section, -1) {
		documented = append(documented, cells[1]+" "+cells[2])
	}
	for _, r := range table {
		coded = append(coded, string(r.rule)+" "+r.causes.letters())
	}

	if diff := cmp.Diff(coded, documented); diff != "" {
		t.Errorf("edit templates/guides/guarantee.md.tmpl, and run make generate (-code +guide):\n%s", diff)
	}
}
