package lab

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// mountNamespaceDir makes namespaceDir a shared mount point, as the first `ip netns add` on a host does. If that
// happened later, it would hide the mounts of existing namespaces, which could then not be removed.
func mountNamespaceDir() error {
	if err := os.MkdirAll(namespaceDir, 0o755); err != nil {
		return err
	}
	dir, err := os.Open(namespaceDir)
	if err != nil {
		return err
	}
	defer func() { _ = dir.Close() }()
	if err := unix.Flock(int(dir.Fd()), unix.LOCK_EX); err != nil { // ip takes the same lock
		return os.NewSyscallError("flock", err)
	}
	share := func() error { return unix.Mount("", namespaceDir, "", unix.MS_SHARED|unix.MS_REC, "") }
	if err = share(); errors.Is(err, unix.EINVAL) { // not a mount point yet
		if err = unix.Mount(namespaceDir, namespaceDir, "", unix.MS_BIND|unix.MS_REC, ""); err == nil {
			err = share()
		}
	}
	return os.NewSyscallError("mount "+namespaceDir, err)
}
