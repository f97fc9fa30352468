package doctest

import (
	"go/parser"
	"go/token"
	"path"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
)

const module = "github.com/lvs-director/terraform-provider-lvs/"

var (
	// layerRow matches a row of the table of layers in DESIGN.md, and quoted the directories in it.
	layerRow = regexp.MustCompile("(?m)^\\| (\\d+) \\| (`[^|]*`) \\|")
	quoted   = regexp.MustCompile("`([^`]+)`")

	// testSupport may import anything, and the product must not import it.
	testSupport = []string{"internal/test", "internal/tools", "agent/sim", "provider/internal/clusterstub"}
)

// layers maps the directories in the table to their layers.
type layers map[string]int

func readLayers(t *testing.T) layers {
	t.Helper()

	all := layers{}
	for _, row := range layerRow.FindAllStringSubmatch(readPage(t, "/DESIGN.md"), -1) {
		layer, _ := strconv.Atoi(row[1]) // the pattern admits only digits
		for _, dir := range quoted.FindAllStringSubmatch(row[2], -1) {
			all[dir[1]] = layer
		}
	}
	return all
}

// directoryOf returns the directory in the table that contains a package, or "". The package provider contains no other.
func (l layers) directoryOf(pkg string) string {
	for dir := pkg; dir != "."; dir = path.Dir(dir) {
		if _, listed := l[dir]; listed && (dir != "provider" || pkg == dir) {
			return dir
		}
	}
	return ""
}

// allows reports whether a package of the product may import another.
func (l layers) allows(pkg, imported string) bool {
	from, to := l.directoryOf(pkg), l.directoryOf(imported)
	if from == "" || to == "" {
		return false
	}

	fromTree, _, _ := strings.Cut(from, "/")
	toTree, _, _ := strings.Cut(to, "/")
	if fromTree != toTree {
		return toTree == "internal"
	}
	return from == to || l[to] < l[from]
}

func isTestSupport(pkg string) bool {
	return slices.ContainsFunc(testSupport, func(dir string) bool { return strings.HasPrefix(pkg+"/", dir+"/") })
}

func TestLayersAllowOnlyImportsFromBelow(t *testing.T) {
	t.Parallel()
	l := readLayers(t)

	for _, test := range []struct {
		pkg, imported string
		want          bool
	}{
		{"agent/vrrp", "agent/kernel/link", true},
		{"agent/kernel/link", "agent/kernel/rawsys", true},
		{"agent/kernel/link", "internal/overview", true},
		{"provider", "provider/internal/vrrp", true},
		{"agent/kernel/link", "agent/vrrp", false},
		{"agent/vrrp", "agent/balance", false},
		{"agent/daemon", "agent/sim", false},
		{"agent/daemon", "internal/test/lab", false},
		{"provider", "agent/kernel/link", false},
		{"provider/internal/vrrp", "provider/internal/ipvs", false},
		{"provider/internal/unlisted", "internal/spec", false},
		{"internal/overview", "agent/support/drift", false},
		{"internal/spec", "internal/serving", false},
	} {
		if got := l.allows(test.pkg, test.imported); got != test.want {
			t.Errorf("may %s import %s: got %t", test.pkg, test.imported, got)
		}
	}
}

func TestProductFollowsTheLayers(t *testing.T) {
	t.Parallel()
	l := readLayers(t)
	paths := sourceTree(t)

	for _, file := range paths {
		pkg := path.Dir(file)[1:]
		isCode := strings.HasSuffix(file, ".go") && !strings.HasSuffix(file, "_test.go")
		if isMain := pkg == ""; !isCode || isMain || isTestSupport(pkg) {
			continue
		}
		if l.directoryOf(pkg) == "" {
			t.Errorf("%s is in no layer: add its directory to the table in DESIGN.md", file)
			continue
		}

		parsed, err := parser.ParseFile(token.NewFileSet(), root+file, nil, parser.ImportsOnly)
		if err != nil {
			t.Fatal(err)
		}
		for _, spec := range parsed.Imports {
			imported, isOurs := strings.CutPrefix(strings.Trim(spec.Path.Value, `"`), module)
			if isOurs && !l.allows(pkg, imported) {
				t.Errorf("%s must not import %s: see the table of layers in DESIGN.md", file, imported)
			}
		}
	}
}
