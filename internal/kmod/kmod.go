// Package kmod reports missing kernel modules, and the package that provides them on this distribution. It only reads files,
// and never loads a module.
package kmod

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"strings"
)

// Check returns an error with InstallAdvice if the running kernel neither has a module nor could load it. It returns nil if
// that is unknown, as in a container without /lib/modules.
func Check(module string) error { return check(os.DirFS("/"), module) }

// Explain adds the result of Check to an error that a missing module could have caused.
func Explain(err error, module string) error {
	if missing := Check(module); missing != nil {
		return fmt.Errorf("%w: %w", err, missing)
	}
	return err
}

func check(root fs.FS, module string) error {
	if !isMissing(root, module) {
		return nil
	}
	return fmt.Errorf("the kernel module %s is not installed: %s", module, oneLine(installAdvice(root)))
}

func isMissing(root fs.FS, module string) bool {
	if _, err := fs.Stat(root, "sys/module/"+module); err == nil {
		return false
	}
	dir := path.Join("lib/modules", release(root))
	builtin, errBuiltin := fs.ReadFile(root, path.Join(dir, "modules.builtin"))
	loadable, errLoadable := fs.ReadFile(root, path.Join(dir, "modules.dep"))
	if errBuiltin != nil || errLoadable != nil || fileOf(module, builtin) != "" {
		return false
	}
	file := fileOf(module, loadable)
	if file == "" {
		return true
	}
	_, err := fs.Stat(root, path.Join(dir, file)) // the list may be older than the removal of a package
	return errors.Is(err, fs.ErrNotExist) && !path.IsAbs(file)
}

// fileOf returns a module's file from a list whose lines are "FILE" or "FILE: DEPENDENCIES", or "".
func fileOf(module string, list []byte) string {
	for line := range strings.Lines(string(list)) {
		if file, _, _ := strings.Cut(line, ":"); strings.HasPrefix(path.Base(file), module+".ko") {
			return strings.TrimSpace(file)
		}
	}
	return ""
}

// release returns the running kernel's release, or a shell expression for it.
func release(root fs.FS) string {
	text, err := fs.ReadFile(root, "proc/sys/kernel/osrelease")
	if err != nil {
		return "$(uname -r)"
	}
	return strings.TrimSpace(string(text))
}
