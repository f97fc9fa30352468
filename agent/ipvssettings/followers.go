package ipvssettings

import (
	"maps"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// Followers is the combined state of the virtual servers that follow VRRP instances. They are in the kernel's table only
// while the director is active.
type Followers int

// The states of followers.
const (
	// NoFollowers means that every virtual server is always in the table.
	NoFollowers Followers = iota
	// FollowersServe means that all followers are, or may be, in the table.
	FollowersServe
	// FollowersDiffer means that some followers are on standby while other virtual servers are in the table.
	FollowersDiffer
	// FollowersWait means that no virtual server is in the table.
	FollowersWait
)

// defaultRefresh keeps idle connections synced. By default, the kernel reports only every 50th packet of a connection.
const defaultRefresh = time.Minute

// needs holds the requirements that services place on the settings.
type needs struct {
	followers Followers
	anycast   bool
	sourceNAT bool
}

// implied returns the sysctls that other configuration requires, if the host supports them. A director that is not active
// gets packets from the active one, as a real server, and has to leave them to the local server:
//
//   - The kernel keeps the connections of a service that has left the table, and drops their packets. With
//     expire_nodest_conn it expires them.
//   - A backup sync daemon adds connection entries. With backup_only the kernel ignores them, so they need not expire and
//     are available at the next takeover. It must be off where a service is in the table, because together with a backup
//     daemon it disables all balancing.
//
// With an anycast address, the director receives connections that began at another director, and ICMP errors about them.
// Source NAT works on conntrack entries, which IPVS otherwise discards.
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
		// The refresh period is the only criterion only if the kernel does not count packets (ip_vs_sync_conn_needed).
		n[sysctlSyncPeriod], n[sysctlSyncRefresh] = 0, int(refresh/time.Second)
	}
	configured := requested(v)
	maps.DeleteFunc(n, func(f field, _ int) bool {
		_, explicit := configured[f]
		_, present := actual[f]
		return explicit || !present
	})
	return n
}
