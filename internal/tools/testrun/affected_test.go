package main

import (
	"strings"
	"testing"
)

func TestAffected(t *testing.T) {
	packages := map[string]goPackage{
		"m/a": {ImportPath: "m/a"},
		"m/b": {ImportPath: "m/b", Deps: []string{"m/a"}},
		"m/c": {ImportPath: "m/c", XTestImports: []string{"m/b"}},
		"m/d": {ImportPath: "m/d", Deps: []string{"m/c", "m/deleted"}},
	}
	for files, want := range map[string]string{
		"":                   "",
		"a/a.go":             "m/a m/b m/c",
		"a/a_test.go":        "m/a",
		"a/a_test.go d/d.go": "m/a m/d",
		"c/static/page.html": "m/c m/d",
		"deleted/x.go":       "m/d",
		"go.mod":             "m/a m/b m/c m/d",
		"docs/guide.md":      "m/a m/b m/c m/d",
	} {
		if got := strings.Join(affected("m", packages, strings.Fields(files)), " "); got != want {
			t.Errorf("%q affects %q, want %q", files, got, want)
		}
	}
}
