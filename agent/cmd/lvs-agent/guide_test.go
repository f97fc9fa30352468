package main

import (
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
)

// The guide has a row for each command, which lists exactly its flags.
func TestCommandLineGuideIsAccurate(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../templates/guides/command-line.md.tmpl")
	if err != nil {
		t.Fatal(err)
	}

	const flag = "`--([a-z-]+)`"
	connectionFlags := regexp.MustCompile("(?m)^Flags: .*").FindString(string(page))
	documented := map[string][]string{}
	for _, row := range regexp.MustCompile("(?m)^\\| `([a-z-]+)`(†?) \\|(.*)").FindAllStringSubmatch(string(page), -1) {
		name, connects, flags := row[1], row[2] != "", firstOfLines(row[3], flag)
		if connects {
			flags = append(flags, firstOfLines(connectionFlags, flag)...)
		}
		slices.Sort(flags)
		documented["lvs-agent "+name] = flags
	}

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
	if diff := cmp.Diff(commands, documented); diff != "" {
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
