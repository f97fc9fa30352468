package doctor

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// The guide "Troubleshooting" names all causes.
func TestGuideHasEveryCause(t *testing.T) {
	t.Parallel()
	var names []string
	for _, c := range Causes() {
		names = append(names, fmt.Sprintf("`%s`", c.Name))
	}
	list := "these names: " + strings.Join(names, ", ") + "."

	page, err := os.ReadFile("../../templates/guides/troubleshooting.md.tmpl")
	if err != nil {
		t.Fatal(err)
	}

	unwrapped := strings.Join(strings.Fields(string(page)), " ")
	if !strings.Contains(unwrapped, list) {
		t.Errorf("templates/guides/troubleshooting.md.tmpl lacks this list:\n%s", list)
	}
}
