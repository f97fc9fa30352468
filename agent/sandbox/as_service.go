package sandbox

import (
	"context"
	"fmt"
	"os"
	"os/user"
	"runtime"
	"strconv"
	"strings"

	"golang.org/x/sys/unix"
)

// AsService invokes call with the file permissions and capabilities of the agent's service, and passes it the service's user
// name. If the service does not exist or the caller is not root, call runs with the caller's privileges.
func AsService(ctx context.Context, call func(user string)) error {
	unit := unitOfService(ctx)
	name := unit["User"]
	if os.Geteuid() != 0 || name == "" {
		call((*account)(nil).String())
		return nil
	}

	groups, err := groupsOf(name, strings.Fields(unit["SupplementaryGroups"]))
	if err != nil {
		return err
	}
	as, err := lookupAccount(name)
	if err != nil {
		return err
	}

	ended := make(chan error, 1)
	go func() {
		runtime.LockOSThread() // never unlocked, so the thread exits with the goroutine
		if unit["ProtectHome"] == "yes" {
			hideHomes()
		}
		err := becomeThread(as, groups, capabilitiesOfUnit(unit))
		if err == nil {
			call(name)
		}
		ended <- err
	}()
	return <-ended
}

// hideHomes hides home directories from the calling thread, as ProtectHome=yes does. In a container it may do nothing.
func hideHomes() {
	if unix.Unshare(unix.CLONE_NEWNS) != nil || unix.Mount("", "/", "", unix.MS_REC|unix.MS_PRIVATE, "") != nil {
		return
	}
	for _, dir := range []string{"/home", "/root", "/run/user"} {
		_ = unix.Mount("tmpfs", dir, "tmpfs", unix.MS_RDONLY, "mode=000") // a directory may be missing
	}
}

// groupsOf returns the GIDs of a user's groups and of the groups named in others.
func groupsOf(name string, others []string) (ids []int, err error) {
	u, err := user.Lookup(name)
	if err != nil {
		return nil, fmt.Errorf("the service runs as %s: %w: run systemd-sysusers", name, err)
	}
	all, err := u.GroupIds()
	if err != nil {
		return nil, err
	}

	for _, other := range others {
		if g, err := user.LookupGroup(other); err == nil {
			other = g.Gid
		}
		all = append(all, other)
	}

	for _, text := range all {
		id, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return nil, fmt.Errorf("the service has the group %q, which does not exist", text)
		}
		ids = append(ids, int(id))
	}
	return ids, nil
}

// becomeThread gives only the calling thread a user's file permissions and the given capabilities.
func becomeThread(as *account, groups []int, with capabilities) error {
	// Unlike syscall.Setgroups, this changes only the calling thread.
	if err := unix.Setgroups(groups); err != nil {
		return fmt.Errorf("switch to the groups of %s: %w", as.name, err)
	}
	if err := unix.Setfsgid(int(as.gid)); err != nil {
		return fmt.Errorf("switch to the group of %s: %w", as.name, err)
	}
	if err := unix.Setfsuid(int(as.uid)); err != nil {
		return fmt.Errorf("read files as %s: %w", as.name, err)
	}

	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	with &= permittedCapabilities()
	sets := [2]unix.CapUserData{
		{Effective: uint32(with), Permitted: uint32(with)}, // the lower half
		{Effective: uint32(with >> 32), Permitted: uint32(with >> 32)},
	}
	if err := unix.Capset(&header, &sets[0]); err != nil {
		return fmt.Errorf("drop to the capabilities of the service: %w", err)
	}
	return nil
}
