package doctest

import (
	"os"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/testmark"
)

const (
	// phraseLength is the number of words that identify a message. Fewer also match unrelated text.
	phraseLength = 4
	// exemption marks a line that has a removed phrase for a reason, such as an earlier release's output.
	exemption = "not a current message"
)

var (
	sourceFile  = regexp.MustCompile(`\.(go|tf|sh)$`)
	supportFile = regexp.MustCompile(`_test\.go$|^/internal/(test|tools)/|/internal/sim/`)
	// slowFile matches the code that can be outside of `make test` without calling testmark.
	slowFile = regexp.MustCompile(`(/(e2e|stacks|soak|demo|wiretest|kerneltest)/.*|^/provider/\w+_test)\.go$`)

	stringLiteral = regexp.MustCompile("\"(?:[^\"\\\\\n]|\\\\.)*\"|`[^`\n]*`")
	concatenation = regexp.MustCompile(`"\s*\+\s*"`)
	verbOrEscape  = regexp.MustCompile(`[%\\]\w`)
	plainWords    = regexp.MustCompile(`[a-z_']+(?: [a-z_']+)+`)
	// ownMessage matches a line with which a test reports its result.
	ownMessage = regexp.MustCompile(`^\s*t\.(Error|Fatal|Log)`)
)

// A slow test would report a reworded message only in the long run, and some sample output is never compared.
func TestSlowTestsAndSamplesQuoteNoRemovedMessage(t *testing.T) {
	t.Parallel()
	paths := sourceTree(t)

	removed := map[string]bool{}
	for _, phrase := range phrasesInCode(removedCode(t)) {
		removed[phrase] = true
	}
	for _, file := range paths {
		if isProduct(file) {
			for _, phrase := range phrasesInCode(readPage(t, file)) {
				delete(removed, phrase)
			}
		}
	}

	for _, file := range paths {
		for line, quoted := range quotations(t, file) {
			if i := slices.IndexFunc(quoted, func(phrase string) bool { return removed[phrase] }); i >= 0 {
				t.Errorf("%s:%d: the product no longer prints %q: update the text, or add the comment %q",
					file[1:], line, quoted[i], exemption)
			}
		}
	}
}

func TestPhrasesSpanConcatenationsButNotValues(t *testing.T) {
	t.Parallel()
	got := phrasesInCode(`fail("%s has no address: Set it " +
		"on this director\n") // these words are a comment`)
	if want := []string{"set it on this", "it on this director"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func isProduct(file string) bool {
	return sourceFile.MatchString(file) && !supportFile.MatchString(file)
}

// removedCode returns the lines that commits and local changes have removed from the product since the last release.
func removedCode(t *testing.T) string {
	t.Helper()
	if _, err := os.Stat(root + "/.git"); err != nil {
		testmark.Unavailable(t, "the Git history")
	}

	start := strings.TrimSpace(git(t, "rev-list", "-1", "HEAD", "--", "internal/tools/next-version"))
	patches := git(t, "log", "-U0", "--no-color", "--no-prefix", "--format=", start+"..") + git(t, "diff-index", "-U0", "--no-prefix", "HEAD")

	var removed strings.Builder
	inProduct := false
	for line := range strings.Lines(patches) {
		if file, isHeader := strings.CutPrefix(line, "--- "); isHeader {
			inProduct = isProduct("/" + strings.TrimSpace(file))
		} else if inProduct && line[0] == '-' {
			removed.WriteString(line[1:])
		}
	}
	return removed.String()
}

func git(t *testing.T, arguments ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "git", arguments...)
	cmd.Dir, cmd.Stderr = root, t.Output()

	output, err := cmd.Output()
	if err != nil {
		t.Fatalf("%s: %v", cmd, err)
	}
	return string(output)
}

// quotations returns the phrases in a page's code blocks or in a slow test's strings, by line number.
func quotations(t *testing.T, file string) map[int][]string {
	t.Helper()
	isPage := strings.HasSuffix(file, ".md.tmpl") || strings.HasSuffix(file, "/README.md")
	hasLongTests := strings.HasSuffix(file, "_test.go") && strings.Contains(readPage(t, file), "testmark.")
	if !isPage && !hasLongTests && !slowFile.MatchString(file) {
		return nil
	}

	quoted, inBlock := map[int][]string{}, false
	for i, line := range strings.Split(readPage(t, file), "\n") {
		switch {
		case strings.Contains(line, exemption), ownMessage.MatchString(line):
		case !isPage:
			quoted[i+1] = phrasesInCode(line)
		case strings.HasPrefix(strings.TrimSpace(line), "```"):
			inBlock = !inBlock
		case inBlock:
			quoted[i+1] = phrases(line)
		}
	}
	return quoted
}

func phrasesInCode(code string) (all []string) {
	for _, literal := range stringLiteral.FindAllString(concatenation.ReplaceAllString(code, ""), -1) {
		all = append(all, phrases(verbOrEscape.ReplaceAllString(literal, "|"))...)
	}
	return all
}

// phrases returns every sequence of phraseLength words that no punctuation or number interrupts.
func phrases(text string) (all []string) {
	for _, run := range plainWords.FindAllString(strings.ToLower(text), -1) {
		for words := strings.Fields(run); len(words) >= phraseLength; words = words[1:] {
			all = append(all, strings.Join(words[:phraseLength], " "))
		}
	}
	return all
}
