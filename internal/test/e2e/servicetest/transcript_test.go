package servicetest

import (
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// runShown runs a command, and checks the exit status and output that the page shows for it.
func (g *guide) runShown(t *testing.T, c guideCommand) (output string) {
	t.Helper()
	if status, fails := strings.CutPrefix(c.prints, "exit status "); fails {
		c.line, c.prints = c.line+" && exit 1; [ $? = "+status+" ]", ""
	}
	output = g.run(t, c)
	if line := missingLine(c.transcript, output); line != "" {
		t.Errorf("%s does not print the line %q", c.line, line)
	}
	return output
}

// awaitShown repeats a command until it prints what the page shows, because a reader types more slowly than the VIP moves.
func (g *guide) awaitShown(t *testing.T, c guideCommand) (output string) {
	t.Helper()
	lab.Poll(t, time.Second, c.line+" prints "+c.transcript, func() bool {
		output = g.run(t, guideCommand{prompt: c.prompt, line: c.line + " || true"})
		return missingLine(c.transcript, output) == ""
	})
	return output
}

// missingLine returns the first line of a transcript that the output lacks, or "". Order matters, and spacing does not.
// An ellipsis matches any part of a line.
func missingLine(transcript, output string) string {
	squeeze := func(line string) string { return strings.Join(strings.Fields(line), " ") }
	printed := strings.Split(output, "\n")
	for line := range strings.Lines(transcript) {
		if line = squeeze(line); line == "" || line == "…" {
			continue
		}
		pattern := regexp.MustCompile("^" + strings.ReplaceAll(regexp.QuoteMeta(line), "…", ".*") + "$")
		at := slices.IndexFunc(printed, func(p string) bool { return pattern.MatchString(squeeze(p)) })
		if at < 0 {
			return line
		}
		printed = printed[at+1:]
	}
	return ""
}
