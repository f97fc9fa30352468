package ipvssettings

import (
	"maps"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Followers is what virtual servers do that follow VRRP instances: they are in the kernel's table only while the
// director is active.
type Followers int

// What followers do.
const (
	// NoFollowers: each virtual server is in the table always.
	NoFollowers Followers = iota
	// FollowersServe: all are in the table, or may be.
	FollowersServe
	// FollowersDiffer: some wait, and other virtual servers are in the table.
	FollowersDiffer
	// FollowersWait: no virtual server is in the table.
	FollowersWait
)

// defaultRefresh keeps quiet connections known. Left alone, the kernel reports only every 50th packet of a connection.
const defaultRefresh = time.Minute

// needs is what services ask of the settings.
type needs struct {
	followers Followers
	anycast   bool
	sourceNAT bool
}

// implied returns the sysctls that follow from the rest, as far as the machine has them. A director that is not active
// gets packets from the active one, as a real server, and has to leave them to the server on this machine:
//
//   - The kernel remembers the connections of a service that has left the table, and drops their packets. With
//     expire_nodest_conn it forgets them.
//   - A backup sync daemon tells the kernel of connections. With backup_only the kernel heeds none, and so need not
//     forget any: they are known at the next takeover. It must be off where a service is in the table, because beside a
//     backup daemon it ends all balancing.
//
// Beside an anycast address, connections come that began at another director, and ICMP errors about them. Source NAT
// works on conntrack entries, which IPVS otherwise discards.
func implied(v *spec.IPVSSettings, needed needs, actual numbers) numbers {
	n, f := numbers{}, needed.followers
	if needed.anycast {
		n[sysctlSloppyTCP], n[sysctlScheduleICMP] = 1, 1
	}
	if needed.sourceNAT {
		n[sysctlConntrack] = 1
	}
	sync := v != nil && v.ConnectionSync != nil
	if f == FollowersDiffer || f != NoFollowers && !sync {
		n[sysctlExpireNodestConn] = 1
	}
	switch {
	case !sync:
	case f == FollowersWait:
		n[sysctlBackupOnly] = 1
	case f != NoFollowers || v.ConnectionSync.Follow == "":
		n[sysctlBackupOnly] = 0
	}
	if sync {
		refresh := defaultRefresh
		if v.ConnectionSync.Refresh != nil {
			refresh = v.ConnectionSync.Refresh.Std()
		}
		// The kernel heeds the refresh period alone only where it does not count packets (ip_vs_sync_conn_needed).
		n[sysctlSyncPeriod], n[sysctlSyncRefresh] = 0, int(refresh/time.Second)
	}
	asked := requested(v)
	maps.DeleteFunc(n, func(f field, _ int) bool {
		_, said := asked[f]
		_, there := actual[f]
		return said || !there
	})
	return n
}
