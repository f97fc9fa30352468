package doctest

import (
	"strings"
	"testing"
)

// An attribute can be optional in the schema and required by validation. templates/list-required.awk corrects its listing.
func TestNoRequiredAttributeIsListedAsOptional(t *testing.T) {
	t.Parallel()
	paths := sourceTree(t)

	optional := 0
	for _, page := range paths {
		if !strings.HasPrefix(page, "/docs/") || !strings.HasSuffix(page, ".md") {
			continue
		}

		inOptional := false
		for i, line := range strings.Split(readPage(t, page), "\n") {
			switch {
			case line == "Optional:", line == "### Optional":
				inOptional = true
			case strings.HasPrefix(line, "#"), line == "Required:", line == "Read-Only:":
				inOptional = false
			case inOptional && strings.HasPrefix(line, "- `"):
				optional++
				description, _, _ := strings.Cut(line, " (see [below for nested schema]")
				if strings.HasSuffix(description, " Required.") {
					t.Errorf("%s:%d: this is listed as optional: %s", page[1:], i+1, line)
				}
			}
		}
	}

	if optional == 0 {
		t.Error("no optional attribute was found: has the format of the schemas changed?")
	}
}
