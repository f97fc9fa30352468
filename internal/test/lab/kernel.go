package lab

import (
	"os"

	"golang.org/x/sys/unix"
)

const ipvsTable = "/proc/net/ip_vs"

// HasIPVS reports whether the module ip_vs is loaded or built in.
func HasIPVS() bool {
	_, err := os.Stat(ipvsTable)
	return err == nil
}

// HasRoot reports whether this process can create network namespaces. Root in a container may not be able to.
func HasRoot() bool {
	return os.Geteuid() == 0 && onOwnThread(func() error { return unix.Unshare(unix.CLONE_NEWNET) }) == nil
}
