package doctor

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

// The guide "Troubleshooting" has the table of all causes.
func TestGuideHasEveryCause(t *testing.T) {
	t.Parallel()
	var table strings.Builder
	table.WriteString("| Name | Symptom |\n|---|---|\n")
	for _, c := range Causes() {
		fmt.Fprintf(&table, "| `%s` | %s |\n", c.Name, c.Symptom)
	}
	page, err := os.ReadFile("../../templates/guides/troubleshooting.md.tmpl")
	if err != nil {
		t.Fatal(err)
	}
	if !strings.Contains(string(page), "\n"+table.String()+"\n") {
		t.Errorf("templates/guides/troubleshooting.md.tmpl lacks this table:\n%s", &table)
	}
}
