package lab

import (
	"os"

	"golang.org/x/sys/unix"
)

// HasIPVS reports whether the module ip_vs is loaded or built in.
func HasIPVS() bool {
	_, err := os.Stat("/proc/net/ip_vs")
	return err == nil
}

// HasRoot tells whether this process may make network namespaces: it is root, and not one that a
// container keeps from it.
func HasRoot() bool {
	return os.Geteuid() == 0 && onOwnThread(func() error { return unix.Unshare(unix.CLONE_NEWNET) }) == nil
}
