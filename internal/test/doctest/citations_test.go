package doctest

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	// citedPage matches the path of a page in a test.
	citedPage = regexp.MustCompile(`"(?:\.\./)*(templates/[\w/-]+\.md\.tmpl)"`)
	// citedSection matches a call that reads a guide's section, and optionally one that takes something from it.
	citedSection = regexp.MustCompile(`\b(guide|follow)\(t, "([\w-]+)", "([^"]+)"\)(?:\.(\w+)\(t(?:, "([^"]*)")?\))?`)
)

// The tests that follow the guides need VMs or containers, so they would report a moved section only in the long run.
func TestPagesAndSectionsThatTestsFollowExist(t *testing.T) {
	t.Parallel()
	paths := sourceTree(t)

	sections := 0
	for _, file := range paths {
		if !strings.HasSuffix(file, "_test.go") {
			continue
		}
		code := readPage(t, file)

		for _, match := range citedPage.FindAllStringSubmatch(code, -1) {
			if !slices.Contains(paths, "/"+match[1]) {
				t.Errorf("%s: there is no %s", file[1:], match[1])
			}
		}

		for _, match := range citedSection.FindAllStringSubmatch(code, -1) {
			sections++
			c := citation{function: match[1], page: match[2], heading: match[3], method: match[4], argument: match[5]}
			if problem := c.problem(); problem != "" {
				t.Errorf("%s: %s: %s", file[1:], match[0], problem)
			}
		}
	}

	if sections == 0 {
		t.Error("citedSection no longer matches the calls in internal/test/stacks/procedures")
	}
}

// citation is a call of the form function(t, page, heading).method(t, argument).
type citation struct{ function, page, heading, method, argument string }

func (c citation) problem() string {
	text, err := os.ReadFile(root + "/templates/guides/" + c.page + ".md.tmpl")
	if err != nil {
		return err.Error()
	}

	_, rest, found := strings.Cut(string(text), "# "+c.heading+"\n")
	if !found {
		return "the guide has no such heading"
	}

	section, _, _ := strings.Cut(rest, "\n##")
	if !strings.Contains(section, c.markup()) {
		return "the section lacks " + c.markup()
	}
	return ""
}

// markup returns the start of what the call takes from the section.
func (c citation) markup() string {
	switch {
	case c.method == "quoted":
		return "`" + c.argument
	case c.function == "follow", c.method == "commands", c.method == "blocks":
		return "```" + c.argument
	}
	return ""
}
