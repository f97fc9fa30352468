package sandbox

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"runtime"
	"strings"

	"golang.org/x/sys/unix"
)

// startConfined starts a program with only the granted capabilities, and no way to gain others. A process inherits these
// from the thread that forks it, so a dedicated thread drops its capabilities, forks and exits.
//
// Changing the user is not enough if the agent is not root, because ambient capabilities would remain
// (capabilities(7)).
func startConfined(cmd *exec.Cmd, with rights) error {
	started := make(chan error, 1)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
		started <- confineThread(with, cmd.Start)
	}()
	return <-started
}

func confineThread(with rights, then func() error) error {
	if err := unix.Prctl(unix.PR_CAP_AMBIENT, unix.PR_CAP_AMBIENT_CLEAR_ALL, 0, 0, 0); err != nil {
		return fmt.Errorf("clear the ambient capabilities: %w", err)
	}
	if err := unix.Prctl(unix.PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0); err != nil {
		return fmt.Errorf("set no_new_privs: %w", err)
	}
	if err := dropBoundingSet(with.capabilities); err != nil {
		return err
	}

	if with.capabilities != 0 && with.isRoot() {
		// Unlike other users, root gets the whole bounding set at the start of a program.
		if more := boundingSet() & permittedCapabilities() &^ with.capabilities; more != 0 {
			return fmt.Errorf("drop %s for root: this requires CAP_SETPCAP", strings.Join(more.names(), ", "))
		}
	}

	return then()
}

// boundingSet returns the capabilities that a program could get at its start.
func boundingSet() (set capabilities) {
	for i := range capabilityNames {
		if has, err := unix.PrctlRetInt(unix.PR_CAPBSET_READ, uintptr(i), 0, 0, 0); err == nil && has == 1 {
			set |= 1 << i
		}
	}
	return set
}

// dropBoundingSet drops all capabilities that a program could get at its start, except for some. Without CAP_SETPCAP
// the bounding set stays, but no_new_privs makes it useless.
func dropBoundingSet(except capabilities) error {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if err := unix.Capget(&header, &sets[0]); err != nil {
		return fmt.Errorf("read the capabilities: %w", err)
	}

	for capability := uintptr(0); ; capability++ {
		if except.has(int(capability)) {
			continue
		}
		err := unix.Prctl(unix.PR_CAPBSET_DROP, capability, 0, 0, 0)
		// EINVAL follows the kernel's last capability, and EPERM means that CAP_SETPCAP is missing.
		if errors.Is(err, unix.EINVAL) || errors.Is(err, unix.EPERM) {
			break
		}
		if err != nil {
			return fmt.Errorf("drop capability %d: %w", capability, err)
		}
	}

	sets[0].Inheritable, sets[1].Inheritable = 0, 0
	if err := unix.Capset(&header, &sets[0]); err != nil {
		return fmt.Errorf("drop inheritable capabilities: %w", err)
	}
	return nil
}

// maySwitchUser reports whether the agent may run programs as another user, as root or by its capabilities.
func maySwitchUser() bool {
	if os.Geteuid() == 0 {
		return true
	}
	return permittedCapabilities().maySwitchUser()
}
