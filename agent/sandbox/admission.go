package sandbox

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"
)

// admission decides which programs may run: regular files in one directory that only root and the agent can change.
// Otherwise an ordinary user could run programs as scripts.user, and decide which servers get traffic.
type admission struct {
	directory string // scripts.directory
	self      uint32 // the agent's own user
}

// admit resolves a command's path to a file. The error explains why the file may not run, and how to fix that.
func (a admission) admit(path string) (string, fs.FileInfo, error) {
	if !filepath.IsAbs(path) {
		return "", nil, fmt.Errorf("%q is not an absolute path", path)
	}

	directory, err := filepath.EvalSymlinks(a.directory)
	if err != nil {
		return "", nil, fmt.Errorf(
			"scripts.directory %s: %s on this director: create it, owned by root, with mode 0755",
			a.directory,
			plainError(err),
		)
	}
	file, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", nil, fmt.Errorf("%s: %s on this director: put the program there", path, plainError(err))
	}

	// Only the target of a link matters. The link itself may be anywhere: a user who can change it can only choose among
	// programs that are allowed anyway.
	inside, err := filepath.Rel(directory, file)
	if err != nil || inside == ".." || strings.HasPrefix(inside, "../") {
		return "", nil, fmt.Errorf(
			`%s is outside %s, the agent's scripts.directory: put the program itself there, or allow it to run where it is: program %q { user = "NAME" } in agent.hcl, and systemctl reload lvs-agent`,
			file,
			a.directory,
			filepath.Clean(path),
		)
	}

	// A user who can write to any directory on the way to the file could replace the program.
	if err := a.checkParents(directory); err != nil {
		return "", nil, err
	}

	var info fs.FileInfo
	step := directory
	for _, name := range append([]string{"."}, strings.Split(inside, "/")...) {
		step = filepath.Join(step, name)
		info, err = os.Lstat(step)
		if err != nil {
			return "", nil, fmt.Errorf("%s: %s", step, plainError(err))
		}
		if err := a.checkWritable(step, info); err != nil {
			return "", nil, err
		}
	}

	return file, info, checkExecutable(file, info)
}

// checkExecutable returns an error if the file is not executable.
func checkExecutable(file string, info fs.FileInfo) error {
	switch {
	case info.IsDir():
		return fmt.Errorf("%s is a directory: name a program in it", file)
	case !info.Mode().IsRegular():
		return fmt.Errorf("%s is not a regular file: put the program itself there", file)
	case info.Mode().Perm()&0o111 == 0:
		return fmt.Errorf("%s is not executable: chmod 0755 %s", file, file)
	}
	return nil
}

// admitGranted resolves the path of a program with a grant, which may be outside the directory. Links are checked as
// strictly as their targets, because a user who could change one could choose which program gets the privileges.
func (a admission) admitGranted(path string, as *account) (string, error) {
	// Resolve the path one component at a time. A file system error ends the loop, and is reported for step.
	step := "/"
	links := 0
	info, err := os.Lstat(step)
	for rest := names(path); err == nil && len(rest) > 0; {
		parent, parentInfo := step, info
		step = filepath.Join(parent, rest[0])
		rest = rest[1:]
		info, err = os.Lstat(step)
		if err != nil {
			break
		}

		if info.IsDir() {
			err = a.checkContents(parent, parentInfo)
		} else {
			err = a.checkWritable(parent, parentInfo)
		}
		if err != nil {
			return "", err
		}
		if info.Mode()&fs.ModeSymlink == 0 {
			continue
		}

		if err := a.checkOwner(step, info); err != nil {
			return "", err
		}
		var target string
		target, err = os.Readlink(step)
		if err != nil {
			break
		}
		links++
		if links > maxLinks {
			return "", fmt.Errorf("%s: its symbolic links form a loop", path)
		}

		// Continue with the components of the target, from the link's directory or from the root.
		rest = append(names(target), rest...)
		step, info = parent, parentInfo
		if filepath.IsAbs(target) {
			step = "/"
			info, err = os.Lstat(step)
		}
	}

	if errors.Is(err, fs.ErrPermission) {
		return "", fmt.Errorf("%s: the agent cannot access it: put the program under /etc or /usr, in directories with mode 0755", step)
	}
	if err != nil {
		return "", fmt.Errorf("%s: %s on this director: put the program there", step, plainError(err))
	}

	if err := errors.Join(a.checkWritable(step, info), checkExecutable(step, info)); err != nil {
		return "", err
	}
	return step, as.mayRun(step, info)
}

// maxLinks is how many links the kernel follows in a path.
const maxLinks = 40

// names returns the components of a path, which may contain "..".
func names(path string) []string {
	return strings.FieldsFunc(path, func(r rune) bool { return r == '/' })
}

// checkParents returns an error if other users could replace the directory or any of its parents.
func (a admission) checkParents(directory string) error {
	for above := filepath.Dir(directory); ; above = filepath.Dir(above) {
		info, err := os.Lstat(above)
		if err != nil {
			return fmt.Errorf("%s: %s", above, plainError(err))
		}
		if err := a.checkContents(above, info); err != nil || above == "/" {
			return err
		}
	}
}

// checkContents returns an error if other users could rename a directory's entries. In a sticky directory such as /tmp, only
// the owners of the entry and of the directory can.
func (a admission) checkContents(path string, info fs.FileInfo) error {
	if info.Mode()&fs.ModeSticky != 0 {
		return a.checkOwner(path, info)
	}
	return a.checkWritable(path, info)
}

// checkWritable returns an error if other users could modify a file or directory.
func (a admission) checkWritable(path string, info fs.FileInfo) error {
	if err := a.checkOwner(path, info); err != nil {
		return err
	}

	// If an access control list allows others to write, the group's mode shows it.
	if mode := info.Mode().Perm(); mode&0o022 != 0 {
		return fmt.Errorf("%s is writable by other users (mode %#o): chmod go-w %s", path, mode, path)
	}
	return nil
}

// checkOwner returns an error unless root or the agent's user owns the file or directory.
func (a admission) checkOwner(path string, info fs.FileInfo) error {
	if owner := info.Sys().(*syscall.Stat_t).Uid; owner != 0 && owner != a.self {
		return fmt.Errorf("%s belongs to user ID %d: chown root %s", path, owner, path)
	}
	return nil
}

// plainError returns the innermost text of a file system error.
func plainError(err error) string {
	if errors.Is(err, fs.ErrNotExist) {
		return "does not exist"
	}
	var errno syscall.Errno
	if errors.As(err, &errno) {
		return errno.Error()
	}
	return err.Error()
}
