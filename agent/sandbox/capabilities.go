package sandbox

import (
	"fmt"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// capabilities is a set of capabilities (capabilities(7)), a bit for each.
type capabilities uint64

// capabilityNames has the capabilities of capability.h, in their order.
var capabilityNames = []string{
	"chown", "dac_override", "dac_read_search", "fowner", "fsetid", "kill", "setgid", "setuid", "setpcap",
	"linux_immutable", "net_bind_service", "net_broadcast", "net_admin", "net_raw", "ipc_lock", "ipc_owner",
	"sys_module", "sys_rawio", "sys_chroot", "sys_ptrace", "sys_pacct", "sys_admin", "sys_boot", "sys_nice",
	"sys_resource", "sys_time", "sys_tty_config", "mknod", "lease", "audit_write", "audit_control", "setfcap",
	"mac_override", "mac_admin", "syslog", "wake_alarm", "block_suspend", "audit_read", "perfmon", "bpf",
	"checkpoint_restore",
}

// parseCapabilities reads names such as net_admin, or CAP_NET_ADMIN as in manual pages and units.
func parseCapabilities(names []string) (set capabilities, err error) {
	for _, name := range names {
		i := slices.Index(capabilityNames, strings.TrimPrefix(strings.ToLower(name), "cap_"))
		if i < 0 {
			return 0, fmt.Errorf(`%q is not a capability: use one from capabilities(7), such as "net_admin"`, name)
		}
		set |= 1 << i
	}
	return set, nil
}

func (c capabilities) has(capability int) bool { return c&(1<<capability) != 0 }

// names returns the names of the set, such as net_admin.
func (c capabilities) names() []string {
	var names []string
	for i, name := range capabilityNames {
		if c.has(i) {
			names = append(names, name)
		}
	}
	return names
}

// numbers returns the numbers of the set.
func (c capabilities) numbers() []uintptr {
	var numbers []uintptr
	for i := range 64 {
		if c.has(i) {
			numbers = append(numbers, uintptr(i))
		}
	}
	return numbers
}

// permittedCapabilities returns those that this process may use or pass on.
func permittedCapabilities() capabilities {
	header := unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}
	var sets [2]unix.CapUserData
	if unix.Capget(&header, &sets[0]) != nil {
		return 0
	}
	return capabilities(sets[1].Permitted)<<32 | capabilities(sets[0].Permitted)
}

// maySwitchUser reports whether a process with this set may run programs as another user.
func (c capabilities) maySwitchUser() bool { return c.has(unix.CAP_SETUID) && c.has(unix.CAP_SETGID) }
