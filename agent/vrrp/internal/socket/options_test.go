package socket

import (
	"testing"

	"golang.org/x/sys/unix"
)

// An older kernel lacks some options, and VRRP works without them.
func TestSetupStep_MayBeUnknownToTheKernel(t *testing.T) {
	t.Parallel()
	fd, err := unix.Socket(unix.AF_INET6, unix.SOCK_DGRAM|unix.SOCK_CLOEXEC, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = unix.Close(fd) }()
	const unknown = 1 << 20
	step := setOption(fd, unix.IPPROTO_IPV6, unknown, 0, "set an option of a later kernel")
	if err := step.err(); err == nil {
		t.Fatal("the kernel knows the option")
	}
	if err := ifKnown(step).err(); err != nil {
		t.Error(err)
	}
	if err := ifKnown(setOption(-1, unix.IPPROTO_IPV6, unix.IPV6_MULTICAST_ALL, 0, "set it")).err(); err == nil {
		t.Error("another error is lost")
	}
}
