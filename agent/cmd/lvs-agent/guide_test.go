package main

import (
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The guide has a section for each command, which lists exactly its flags.
func TestCommandLineGuideIsAccurate(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../templates/guides/command-line.md.tmpl")
	if err != nil {
		t.Fatal(err)
	}
	sections := map[string][]string{}
	for _, section := range strings.Split(string(page), "\n## ")[1:] {
		title, text, _ := strings.Cut(section, "\n")
		_, list, _ := strings.Cut(text, "\nFlags: ")
		list, _, _ = strings.Cut(list, "\n\n")
		flags := firstOfLines(list, "`--([a-z-]+)`")
		if strings.Contains(list, "(#connection-flags)") {
			flags = append(flags, sections["Connection flags"]...)
		}
		slices.Sort(flags)
		sections[title] = flags
	}
	delete(sections, "Connection flags")

	commands := map[string][]string{}
	for _, c := range rootCommand().Commands() {
		usages := c.Flags().FlagUsages()
		for _, sub := range c.Commands() {
			usages += sub.Flags().FlagUsages()
		}
		flags := firstOfLines(usages, "^ +--([a-z-]+)")
		slices.Sort(flags)
		commands[c.CommandPath()] = slices.Compact(flags)
	}
	if diff := cmp.Diff(commands, sections); diff != "" {
		t.Errorf("flags of each command (-command line +guide):\n%s", diff)
	}
}

// firstOfLines returns the first group of each match of a multiline pattern.
func firstOfLines(text, pattern string) []string {
	found := []string{}
	for _, match := range regexp.MustCompile("(?m)"+pattern).FindAllStringSubmatch(text, -1) {
		found = append(found, match[1])
	}
	return found
}
