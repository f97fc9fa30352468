package sandbox

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/sysctl"
)

// pingGroups is the range of groups that may send echo requests without a capability (icmp(7)).
const pingGroups = "net.ipv4.ping_group_range"

// allowPing allows programs to ping. The capability that the ping command has as a file is useless to programs with
// no_new_privs. allowPing only changes the kernel's default, which allows nobody: any other range is the
// administrator's.
func allowPing(as *account) {
	gid := uint32(os.Getegid())
	if as != nil {
		gid = as.gid
	}
	key := sysctl.Named(pingGroups)
	current, _ := key.Get() // on any failure here, ping itself reports the reason
	if groups := pingRange(current, gid); groups != current {
		_ = key.Set(groups)
	}
}

// pingRange replaces the kernel's default range with gid, and returns any other range unchanged.
func pingRange(current string, gid uint32) string {
	if !slices.Equal(strings.Fields(current), []string{"1", "0"}) {
		return current
	}
	return fmt.Sprintf("%d %d", gid, gid)
}
