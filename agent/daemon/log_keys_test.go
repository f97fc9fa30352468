package daemon

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The guide documents exactly the log keys that the linter allows.
func TestLogsGuideListsAllKeys(t *testing.T) {
	t.Parallel()
	read := func(file string) string {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	_, allowed, _ := strings.Cut(read("../../.golangci.yml"), "allowed-keys:")
	allowed, _, _ = strings.Cut(allowed, "]")
	_, table, _ := strings.Cut(read("../../templates/guides/metrics.md.tmpl"), "\n### Log keys\n")
	keys := regexp.MustCompile(`\w+`).FindAllString(allowed, -1)
	var explained []string
	for _, row := range firstGroups("(?m)^\\| (`.*?`) \\|", table) {
		explained = append(explained, firstGroups("`(\\w+)`", row)...)
	}
	slices.Sort(keys)
	slices.Sort(explained)
	if diff := cmp.Diff(keys, explained); diff != "" {
		t.Errorf("keys (-.golangci.yml +guide):\n%s", diff)
	}
}
