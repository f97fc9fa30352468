package rules

import (
	"os"
	"regexp"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// inWords returns the causes as the guide lists them, in lower case.
func (c Cause) inWords() string {
	names := []string{"preemption", "yield", "failover", "resumption", "shutdown", "undo", "apply"}
	var included, omitted []string
	for i, cause := range []Cause{Preemption, Yield, Failover, Resumption, Shutdown, Undo, Apply} {
		if c&cause != 0 {
			included = append(included, names[i])
		} else {
			omitted = append(omitted, names[i])
		}
	}

	switch len(omitted) {
	case 0:
		return "all"
	case 1:
		return "all but " + omitted[0]
	}
	return strings.Join(included, ", ")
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
	for _, cells := range regexp.MustCompile("(?m)^\\| `(\\w+)` \\| ([\\w, ]+) \\|").FindAllStringSubmatch(section, -1) {
		documented = append(documented, cells[1]+" "+strings.ToLower(cells[2]))
	}
	for _, r := range table {
		coded = append(coded, string(r.rule)+" "+r.causes.inWords())
	}

	if diff := cmp.Diff(coded, documented); diff != "" {
		t.Errorf("edit templates/guides/guarantee.md.tmpl, and run make generate (-code +guide):\n%s", diff)
	}
}
