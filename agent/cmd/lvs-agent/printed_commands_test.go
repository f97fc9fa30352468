package main

import (
	"errors"
	"go/ast"
	"go/parser"
	"go/token"
	"io/fs"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// Advice that fails as typed is worse than none. A command may be merely named, but with a flag it has to be complete.
func TestEveryPrintedCommandParses(t *testing.T) {
	t.Parallel()

	var found int
	for _, root := range []string{"agent", "internal", "provider"} {
		for place, text := range textsIn(t, filepath.Join("../../..", root)) {
			for _, match := range mention.FindAllStringSubmatch(text, -1) {
				found++
				if err := parseMention(match[1]); err != nil {
					t.Errorf("%s: lvs-agent %s: %v", place, match[1], err)
				}
			}
		}
	}
	if found < 100 {
		t.Errorf("found only %d commands", found)
	}
}

func TestIncompleteCommandsAreFound(t *testing.T) {
	t.Parallel()
	for words, isValid := range map[string]bool{
		"drain --cluster --undo":              false,
		"drain --cluster --undo VALUE %s":     true,
		"failover --wait-for-drain first":     false,
		"failover --redo VALUE":               false,
		"failover VALUE VALUE":                false,
		"status --cluster lists them":         true,
		"drain and then":                      true,
		"token create NAME --hash VALUE here": true,
	} {
		if err := parseMention(words); (err == nil) != isValid {
			t.Errorf("%s: %v", words, err)
		}
	}
}

var (
	// mention ends with its line or clause.
	mention = regexp.MustCompile("(?:^|[\\s`(])lvs-agent ([a-z][^\n,;`)>|]*?)(?:[.:]?(?:$|[\n,;`)>|])|[.:] )")
	// proseWord is where the sentence continues after a command.
	proseWord = regexp.MustCompile(`^[a-z']+$`)
)

// parseMention parses the words after lvs-agent, up to where prose begins.
func parseMention(text string) error {
	root := rootCommand()
	cmd, rest, err := root.Find(strings.Fields(text))
	if err != nil || cmd == root {
		return nil //nolint:nilerr // the sentence is about the program, as in "is lvs-agent running?"
	}

	if end := slices.IndexFunc(rest, proseWord.MatchString); end >= 0 {
		rest = rest[:end]
	}
	if len(rest) == 0 {
		return nil
	}
	return parseArguments(cmd, rest)
}

func parseArguments(cmd *cobra.Command, words []string) error {
	// A sentence may name only a flag, as in "the directory from lvs-agent init --bundle".
	if flag := cmd.Flags().Lookup(strings.TrimPrefix(words[len(words)-1], "--")); flag != nil && flag.NoOptDefVal == "" {
		words = append(words, "VALUE")
	}
	if err := cmd.ParseFlags(words); err != nil {
		return err
	}
	return errors.Join(cmd.ValidateArgs(cmd.Flags().Args()), cmd.ValidateFlagGroups())
}

// textsIn returns the strings of the product's code, by their position. VALUE stands for what a concatenation inserts.
func textsIn(t *testing.T, root string) map[string]string {
	t.Helper()
	texts, files := map[string]string{}, token.NewFileSet()

	err := filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		switch {
		case err != nil:
			return err
		case entry.IsDir() && slices.Contains([]string{"test", "tools", "testdata"}, entry.Name()):
			return fs.SkipDir
		case !strings.HasSuffix(path, ".go") || strings.HasSuffix(path, "_test.go"):
			return nil
		}

		file, err := parser.ParseFile(files, path, nil, parser.SkipObjectResolution)
		if err != nil {
			return err
		}
		ast.Inspect(file, func(n ast.Node) bool {
			text, isText := textOf(n)
			if isText {
				texts[files.Position(n.Pos()).String()] = text
			}
			return !isText
		})
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return texts
}

func textOf(n ast.Node) (text string, isText bool) {
	switch n := n.(type) {
	case *ast.BasicLit:
		text, err := strconv.Unquote(n.Value)
		return text, err == nil
	case *ast.BinaryExpr:
		left, isLeft := textOf(n.X)
		right, isRight := textOf(n.Y)
		return left + right, n.Op == token.ADD && (isLeft || isRight)
	}
	return "VALUE", false
}
