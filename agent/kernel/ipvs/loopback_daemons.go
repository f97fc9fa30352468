package ipvs

import "net/netip"

// LoopbackDaemons returns the sync daemons whose messages never leave the host. The master's messages return through the loopback
// interface, so the backup needs another port. No common program uses these ports, and they are 100 apart because the sysctl
// sync_ports makes a daemon use up to 64.
func LoopbackDaemons() (master, backup SyncDaemon) {
	// Large messages cost less for each connection. A message counts its records in one byte, and 255 take 9,180 bytes.
	const maxLength = 8000

	master = SyncDaemon{
		State: SyncMaster, Interface: "lo", ID: 1, Group: netip.AddrFrom4([4]byte{224, 0, 0, 81}), Port: 61848, TTL: 1, MaxLength: maxLength,
	}
	backup = master
	backup.State, backup.Port = SyncBackup, master.Port+100
	return master, backup
}
