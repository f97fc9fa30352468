package ipvs

import "net/netip"

// LoopbackDaemons returns the sync daemons whose messages never leave the host. The master's messages return through the loopback
// interface, so the backup needs another port. No common program uses these ports, and they are 100 apart because the sysctl
// sync_ports makes a daemon use up to 64.
func LoopbackDaemons() (master, backup SyncDaemon) {
	// The master holds a message until the next record does not fit, or for up to 3 s, and a crash loses it. So its messages
	// hold only ten IPv4 records. With two, forwarding a short connection would cost a fifth more. The agent merges the messages for
	// the backup, within the limit of 255 records.
	const sentLength, fedLength = 368, 8000

	master = SyncDaemon{
		State: SyncMaster, Interface: "lo", ID: 1, Group: netip.AddrFrom4([4]byte{224, 0, 0, 81}), Port: 61848, TTL: 1, MaxLength: sentLength,
	}
	backup = master
	backup.State, backup.Port, backup.MaxLength = SyncBackup, master.Port+100, fedLength
	return master, backup
}
