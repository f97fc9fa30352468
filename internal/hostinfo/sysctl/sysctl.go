// Package sysctl reads and writes kernel parameters. Network parameters are those of the calling thread's namespace.
// The error for a parameter that the kernel lacks matches fs.ErrNotExist.
package sysctl

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// Key identifies a parameter by its path below /proc/sys.
type Key string

// swapSeparators converts between a path and the notation of sysctl(8), which writes the interface eth0.5 as eth0/5.
var swapSeparators = strings.NewReplacer(".", "/", "/", ".")

// Named returns the key for a name in the notation of sysctl(8), such as net.ipv4.ip_forward.
func Named(name string) Key { return Key(swapSeparators.Replace(name)) }

// IPv4Conf returns the key of an IPv4 parameter of an interface, or of "all".
func IPv4Conf(iface, name string) Key { return Key("net/ipv4/conf/" + iface + "/" + name) }

// IPv6Conf returns the key of an IPv6 parameter of an interface, or of "all".
func IPv6Conf(iface, name string) Key { return Key("net/ipv6/conf/" + iface + "/" + name) }

// IPv6Interfaces returns the interfaces that have IPv6 parameters.
func IPv6Interfaces() (names []string, _ error) {
	entries, err := os.ReadDir(Key("net/ipv6/conf").file())
	for _, e := range entries {
		if name := e.Name(); name != "all" && name != "default" {
			names = append(names, name)
		}
	}
	return names, err
}

// String returns the name in the notation of sysctl(8).
func (k Key) String() string { return swapSeparators.Replace(string(k)) }

func (k Key) file() string { return filepath.Join("/proc/sys", string(k)) }

// Get returns the value without surrounding white space.
func (k Key) Get() (string, error) {
	// os.Open would register the file with the runtime's poller, which takes more system calls than reading it does.
	fd, err := syscall.Open(k.file(), syscall.O_RDONLY|syscall.O_CLOEXEC, 0)
	if err != nil {
		return "", &os.PathError{Op: "open", Path: k.file(), Err: err}
	}
	file := os.NewFile(uintptr(fd), k.file())
	defer func() { _ = file.Close() }()

	text, err := io.ReadAll(file)
	return strings.TrimSpace(string(text)), err
}

// Int returns a value that is a single integer.
func (k Key) Int() (int, error) {
	text, err := k.Get()
	if err != nil {
		return 0, err
	}
	value, err := strconv.Atoi(text)
	if err != nil {
		return 0, fmt.Errorf("read %s: %w", k, err)
	}
	return value, nil
}

// Set writes the value.
func (k Key) Set(value string) error {
	file, err := k.openForWriting()
	if err != nil {
		return err
	}
	_, err = file.WriteString(value)
	return errors.Join(err, file.Close())
}
