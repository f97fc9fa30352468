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

	kernel := release(root)
	files := Files(root, kernel)
	file, listed := files[module]
	if !listed {
		return files != nil
	}

	// The list may be older than the removal of a package.
	_, err := fs.Stat(root, path.Join("lib/modules", kernel, file))
	return errors.Is(err, fs.ErrNotExist) && !path.IsAbs(file)
}

// Lists returns the files in which depmod(8) lists the loadable and the built-in modules of a kernel release.
func Lists(release string) [2]string {
	return [2]string{path.Join("lib/modules", release, "modules.dep"), path.Join("lib/modules", release, "modules.builtin")}
}

// Files returns the file of each module of a kernel release, or "" for one that is built in. It returns nil without the
// lists: the kernel may have everything built in.
func Files(root fs.FS, release string) map[string]string {
	files := map[string]string{}
	for i, list := range Lists(release) {
		text, err := fs.ReadFile(root, list)
		if err != nil {
			return nil
		}

		// A line is "FILE" or "FILE: DEPENDENCIES".
		builtIn := i > 0
		for line := range strings.Lines(string(text)) {
			file, _, _ := strings.Cut(line, ":")
			name, _, _ := strings.Cut(path.Base(file), ".ko")
			if builtIn {
				file = ""
			}
			files[name] = file
		}
	}
	return files
}

// release returns the running kernel's release, or a shell expression for it.
func release(root fs.FS) string {
	text, err := fs.ReadFile(root, "proc/sys/kernel/osrelease")
	if err != nil {
		return "$(uname -r)"
	}
	return strings.TrimSpace(string(text))
}
