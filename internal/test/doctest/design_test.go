package doctest

import (
	"io/fs"
	"os"
	"path"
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
	// listedDir matches a line of the list of packages in DESIGN.md. Indented entries are in agent/.
	listedDir = regexp.MustCompile(`(?m)^(  )?([a-z][a-z0-9/-]*)/ {2,}\S`)
)

// sourceTree returns all paths of the repository, and those of its directories. Each starts with a slash.
func sourceTree(t *testing.T) (paths, directories []string) {
	t.Helper()

	err := filepath.WalkDir(root, func(name string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() && slices.Contains([]string{"bin", ".git"}, d.Name()) {
			return fs.SkipDir
		}

		name = filepath.ToSlash(strings.TrimPrefix(name, root))
		paths = append(paths, name)
		if d.IsDir() {
			directories = append(directories, name)
		}
		return nil
	})
	if err != nil {
		t.Fatal(err)
	}
	return paths, directories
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
	paths, _ := sourceTree(t)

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

// DESIGN.md has every group of packages in its tree, and every component in a table.
func TestDesignMatchesTheSourceTree(t *testing.T) {
	t.Parallel()
	_, directories := sourceTree(t)
	design := readPage(t, "/DESIGN.md")

	inTree := map[string]bool{"/agent/internal": true}
	for _, match := range listedDir.FindAllStringSubmatch(design, -1) {
		dir := "/" + match[2]
		if match[1] != "" {
			dir = "/agent" + dir
		}
		if !slices.Contains(directories, dir) {
			t.Errorf("DESIGN.md: there is no directory %s", dir)
		}
		inTree[dir] = true
	}

	for _, dir := range directories {
		listed := true
		switch path.Dir(dir) {
		case "/internal", "/agent/internal":
			listed = inTree[dir]
		case "/agent", "/provider/internal":
			listed = inTree[dir] || strings.Contains(design, "`"+dir[1:]+"`")
		}
		if !listed {
			t.Errorf("DESIGN.md lacks %s", dir)
		}
	}
}
