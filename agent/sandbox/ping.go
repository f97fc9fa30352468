package sandbox

import (
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/lvs-director/terraform-provider-lvs/internal/hostinfo/sysctl"
)

// pingGroups is the range of groups that may send echo requests without a capability (icmp(7)).
const pingGroups = "net.ipv4.ping_group_range"

// allowPing allows programs to ping, because no_new_privs disables the file capability of the ping command. It changes only
// the kernel's default range, which is empty. Any other range was set by the administrator.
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
