package doctest

import (
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

// root is the top directory of the repository.
const root = "../../.."

var (
	developerPage = regexp.MustCompile(`^/(DESIGN|CONTRIBUTING|docs/decisions/.*|internal/.*/README)\.md$`)
	// namedPath matches a repository path in a text: `agent/daemon/agent.go`, `rollout_order.go`, `internal/spec`.
	namedPath = regexp.MustCompile("`((?:agent|provider|internal)/[a-z0-9_/.-]+|[a-z0-9_]+\\.go)`")
)

// sourceTree returns all paths of the repository. Each starts with a slash.
func sourceTree(t *testing.T) (paths []string) {
	t.Helper()

	err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains([]string{"bin", ".git"}, d.Name()) {
			return fs.SkipDir
		}

		paths = append(paths, filepath.ToSlash(strings.TrimPrefix(name, root)))
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths
}

func readPage(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(root + page)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

func TestPathsInDeveloperDocumentsExist(t *testing.T) {
	t.Parallel()
	paths := sourceTree(t)

	for _, page := range paths {
		if !developerPage.MatchString(page) {
			continue
		}
		for _, match := range namedPath.FindAllStringSubmatch(readPage(t, page), -1) {
			name := "/" + strings.TrimSuffix(match[1], "/")
			if !slices.ContainsFunc(paths, func(path string) bool { return strings.HasSuffix(path, name) }) {
				t.Errorf("%s: there is no %s", page, match[1])
			}
		}
	}
}
