package sandbox

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

// inaccessibleFile is the empty file with mode 0000 that systemd mounts over the files in InaccessiblePaths=.
const inaccessibleFile = "/run/systemd/inaccessible/reg"

// HideServiceFiles applies the unit's InaccessiblePaths= to the running service again. systemd only covers the files that
// exist at startup, and the kernel drops such a mount when its file is removed or replaced. The caller must be root.
// Without a running service it does nothing.
func HideServiceFiles(ctx context.Context) error {
	unit := unitOfService(ctx)
	pid := unit["MainPID"]
	paths := strings.Fields(unit["InaccessiblePaths"])
	isRunning := pid != "" && pid != "0"
	if !isRunning || len(paths) == 0 {
		return nil
	}

	done := make(chan error, 1)
	go func() {
		runtime.LockOSThread() // never unlocked, so no other goroutine runs in the service's namespace
		err := enterMountNamespace(pid)
		if err == nil {
			for _, path := range paths {
				err = errors.Join(err, hideFile(strings.TrimLeft(path, "-+")))
			}
		}
		done <- err
	}()

	if err := <-done; err != nil {
		return fmt.Errorf("hide keys from %s: %w: move them off this host, or restart the service", serviceUnit, err)
	}
	return nil
}

// enterMountNamespace moves the calling thread into the private mount namespace of a process.
func enterMountNamespace(pid string) error {
	namespace, err := os.Open("/proc/" + pid + "/ns/mnt")
	if err != nil {
		return err
	}
	defer func() { _ = namespace.Close() }()

	service, errService := namespace.Stat()
	host, errHost := os.Stat("/proc/1/ns/mnt")
	if err := errors.Join(errService, errHost); err != nil {
		return err
	}
	if os.SameFile(service, host) {
		return errors.New("it has no mount namespace of its own")
	}

	if err := unix.Unshare(unix.CLONE_FS); err != nil {
		return os.NewSyscallError("unshare", err)
	}
	return os.NewSyscallError("setns", unix.Setns(int(namespace.Fd()), unix.CLONE_NEWNS))
}

// hideFile covers a regular file, unless it is missing or already covered.
func hideFile(path string) error {
	file, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}

	cover, err := os.Stat(inaccessibleFile)
	if err != nil || !file.Mode().IsRegular() || os.SameFile(file, cover) {
		return err
	}

	for _, flags := range []uintptr{unix.MS_BIND, unix.MS_BIND | unix.MS_REMOUNT | unix.MS_RDONLY} {
		if err := unix.Mount(inaccessibleFile, path, "", flags, ""); err != nil {
			return &fs.PathError{Op: "mount over", Path: path, Err: err}
		}
	}
	return nil
}
