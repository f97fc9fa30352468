package lab

import (
	"os"

	"golang.org/x/sys/unix"
)

// Do calls fn on a dedicated thread in the switch's namespace. Close kills the processes that fn starts.
func (n *Network) Do(fn func() error) error { return n.sw.do(fn) }

// AddTap creates a disconnected switch port for a VM. The port exists until the last copy of the file is closed.
func (n *Network) AddTap(name string) (tap *os.File, err error) {
	err = n.sw.do(func() error {
		fd, err := unix.Open("/dev/net/tun", unix.O_RDWR|unix.O_CLOEXEC, 0)
		if err != nil {
			return &os.PathError{Op: "open", Path: "/dev/net/tun", Err: err}
		}
		tap = os.NewFile(uintptr(fd), name)
		request, err := unix.NewIfreq(name)
		if err != nil {
			return err
		}
		request.SetUint16(unix.IFF_TAP | unix.IFF_NO_PI)
		return os.NewSyscallError("TUNSETIFF", unix.IoctlIfreq(fd, unix.TUNSETIFF, request))
	})
	if err != nil {
		_ = tap.Close() // safe on nil
		return nil, err
	}
	return tap, nil
}

// SetTapConnected sets whether the switch forwards a tap's packets. A disconnected tap keeps its carrier.
func (n *Network) SetTapConnected(name string, connected bool) error {
	port, err := n.sw.links.LinkByName(name)
	if err != nil {
		return err
	}
	if !connected {
		return n.sw.links.LinkSetNoMaster(port)
	}
	if err := n.sw.links.LinkSetMaster(port, n.bridge); err != nil {
		return err
	}
	return n.sw.links.LinkSetUp(port)
}
