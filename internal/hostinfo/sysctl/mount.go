package sysctl

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
)

// hostRoot is where a container has the host's /proc/sys/net. Runtimes make /proc/sys read-only, and reject mounts below it.
const hostRoot = "/host"

// CheckMount returns an error if the parameter is only available on a read-only mount.
func (k Key) CheckMount() error {
	file, err := k.openForWriting()
	if err == nil {
		return file.Close()
	}
	if errors.Is(err, syscall.EROFS) {
		return err
	}
	return nil
}

func (k Key) openForWriting() (*os.File, error) {
	file, err := os.OpenFile(k.file(), os.O_WRONLY, 0)
	if !errors.Is(err, syscall.EROFS) {
		return file, err
	}
	if file, err := os.OpenFile(filepath.Join(hostRoot, k.file()), os.O_WRONLY, 0); err == nil {
		return file, nil
	}
	return nil, fmt.Errorf("%w: in a container, mount the host's /proc/sys/net read-write at %s/proc/sys/net", err, hostRoot)
}
