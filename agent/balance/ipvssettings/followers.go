package ipvssettings

import (
	"maps"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/serving/recommended"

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
	// firewall means that the host's firewall needs conntrack for nat servers, or did while they existed.
	firewall bool
	// derivedSync asks for the daemons on the loopback interface, and syncTuning for their sysctls.
	derivedSync, syncTuning bool
	// survey and interfaces are for the derived sysctls. translates and bypassed are the results of Config.Translates.
	survey     recommended.Survey
	interfaces []spec.DerivedSysctl
	translates bool
	bypassed   []string
}

// implied returns the sysctls that other configuration requires. It omits those that are configured explicitly, and those
// that the host does not support.
func implied(v *spec.IPVSSettings, needed needs, actual numbers) numbers {
	n := impliedByFollowers(v, needed.followers)

	// With an anycast address, the director receives connections that began at another director, and ICMP errors about
	// them.
	if needed.anycast {
		n[sysctlSloppyTCP] = 1
		n[sysctlScheduleICMP] = 1
	}

	// Source NAT and a stateful firewall work on conntrack entries, which IPVS otherwise discards.
	if needed.sourceNAT || needed.firewall {
		n[sysctlConntrack] = 1
	}

	if hasSync(v) {
		refresh := defaultRefresh
		if v.ConnectionSync.Refresh != nil {
			refresh = v.ConnectionSync.Refresh.Std()
		}
		n[sysctlSyncRefresh] = int(refresh / time.Second)

		// The refresh period decides by itself only if the kernel does not count packets (ip_vs_sync_conn_needed).
		n[sysctlSyncPeriod] = 0
	}

	if needed.syncTuning {
		maps.Copy(n, derivedSyncSysctls())
	}

	configured := requested(v)
	maps.DeleteFunc(n, func(f field, _ int) bool {
		_, explicit := configured[f]
		_, present := actual[f]
		return explicit || !present
	})
	return n
}

// impliedByFollowers returns the sysctls with which a backup director works as a real server. It gets packets from the
// active director, and has to leave them to the local server. The kernel, however, keeps the connections of a service that
// has left the table, and drops their packets. Either of two sysctls prevents that:
//
//   - With expire_nodest_conn, the kernel expires these connections.
//   - With backup_only and a backup sync daemon, it ignores them, so they are available at the next takeover. This
//     disables all balancing on the host.
func impliedByFollowers(v *spec.IPVSSettings, followers Followers) numbers {
	switch {
	case !hasSync(v) && followers == NoFollowers:
		return numbers{}

	case !hasSync(v):
		return numbers{sysctlExpireNodestConn: 1}

	case followers == FollowersWait:
		return numbers{sysctlBackupOnly: 1}

	case followers == FollowersDiffer:
		// Other services are in the table and have to be balanced.
		return numbers{sysctlBackupOnly: 0, sysctlExpireNodestConn: 1}

	case followers == NoFollowers && syncFollowsInstance(v):
		// The active director runs no backup daemon, so the host's own value of backup_only does not affect it.
		return numbers{}
	}

	// Services are in the table, and a backup daemon may be running.
	return numbers{sysctlBackupOnly: 0}
}
