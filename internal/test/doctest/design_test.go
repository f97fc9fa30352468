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
	// namedPath matches a repository path in a text: `agent/agent.go`, `rollout_order.go`, `internal/spec`.
	namedPath = regexp.MustCompile("`((?:agent|provider|internal)/[a-z0-9_/.-]+|[a-z0-9_]+\\.go)`")
	// listedDir matches a line of the list of packages in DESIGN.md. Indented entries are in agent/.
	listedDir = regexp.MustCompile(`(?m)^(  )?([a-z][a-z0-9/-]*)/ {2,}\S`)
)

// Every path in the developer documentation exists, and the package list is complete.
func TestDesignMatchesTheSourceTree(t *testing.T) {
	t.Parallel()
	var paths, packages []string
	err := filepath.WalkDir(root, func(path string, d fs.DirEntry, err error) error {
		if d != nil && d.IsDir() && (d.Name() == "bin" || d.Name() == ".git") {
			return fs.SkipDir
		}
		path = filepath.ToSlash(strings.TrimPrefix(path, root))
		paths = append(paths, path)
		if dir, _ := filepath.Split(path); d != nil && d.IsDir() && slices.Contains([]string{"/agent/", "/internal/", "/provider/internal/"}, dir) {
			packages = append(packages, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	decisions, _ := filepath.Glob(root + "/docs/decisions/*.md") // the pattern is valid
	for _, page := range append(decisions, root+"/DESIGN.md", root+"/CONTRIBUTING.md") {
		text, err := os.ReadFile(page)
		if err != nil {
			t.Fatal(err)
		}
		for _, match := range namedPath.FindAllStringSubmatch(string(text), -1) {
			name := "/" + strings.TrimSuffix(match[1], "/")
			if !slices.ContainsFunc(paths, func(path string) bool { return strings.HasSuffix(path, name) }) {
				t.Errorf("%s: there is no %s", page, match[1])
			}
		}
		if page != root+"/DESIGN.md" {
			continue
		}
		packages = slices.DeleteFunc(packages, func(p string) bool { // the provider's are in a table
			return strings.HasPrefix(p, "/provider/") && strings.Contains(string(text), "`"+p[1:]+"`")
		})
		for _, match := range listedDir.FindAllStringSubmatch(string(text), -1) {
			dir := "/" + match[2]
			if match[1] != "" {
				dir = "/agent" + dir
			}
			if !slices.Contains(paths, dir) {
				t.Errorf("%s: there is no package %s", page, dir)
			}
			packages = slices.DeleteFunc(packages, func(p string) bool {
				return p == dir || strings.HasPrefix(dir, p+"/")
			})
		}
	}
	for _, left := range packages {
		t.Errorf("the list of packages in DESIGN.md lacks %s", left)
	}
}
