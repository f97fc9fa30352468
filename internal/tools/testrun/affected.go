package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"os"
	"os/exec"
	"path"
	"slices"
	"strings"
)

// goPackage is the part of `go list -json` output that decides whether a change affects a package's tests.
type goPackage struct {
	ImportPath                      string
	Module                          struct{ Path string }
	Deps, TestImports, XTestImports []string
}

// printAffected prints the packages whose tests the files may affect. It must run in the module's root directory.
func printAffected(w io.Writer, files []string) error {
	cmd := exec.Command("go", "list", "-e", "-json=ImportPath,Module,Deps,TestImports,XTestImports", "./...")
	cmd.Stderr = os.Stderr
	output, err := cmd.Output()
	if err != nil {
		return fmt.Errorf("go list: %w", err)
	}
	packages, module := map[string]goPackage{}, ""
	for decoder := json.NewDecoder(bytes.NewReader(output)); decoder.More(); {
		var p goPackage
		if err := decoder.Decode(&p); err != nil {
			return fmt.Errorf("go list: %w", err)
		}
		packages[p.ImportPath], module = p, p.Module.Path
	}
	_, err = fmt.Fprintln(w, strings.Join(affected(module, packages, files), "\n"))
	return err
}

// affected returns the packages that contain one of the files, and those that import them. Any test may depend on a file
// outside the packages, such as go.mod or a guide, so that selects all, and Go's test cache skips those that do not read it.
func affected(module string, packages map[string]goPackage, files []string) (paths []string) {
	code, tests, all := map[string]bool{}, map[string]bool{}, false
	for _, file := range files {
		owner := path.Dir(path.Join(module, file))
		if strings.HasSuffix(file, "_test.go") && !strings.Contains(file, "/testdata/") {
			tests[owner] = true
			continue
		}
		code[owner] = true // even if the package was deleted
		for len(owner) > len(module) && packages[owner].ImportPath == "" {
			owner = path.Dir(owner)
		}
		code[owner], all = true, all || owner == module && path.Ext(file) != ".go"
	}
	changed := func(name string) bool {
		return code[name] || slices.ContainsFunc(packages[name].Deps, func(dep string) bool { return code[dep] })
	}
	for name, p := range packages {
		if all || tests[name] || changed(name) || slices.ContainsFunc(slices.Concat(p.TestImports, p.XTestImports), changed) {
			paths = append(paths, name)
		}
	}
	slices.Sort(paths)
	return paths
}
