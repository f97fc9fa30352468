package detour

import (
	"bytes"

	"github.com/mdlayher/netlink"
	"golang.org/x/sys/unix"
)

// A reload of the firewall usually flushes all tables. Without its own, a successor resets each connection that sends a segment,
// and a former holder responds to ARP. So the tables are restored at once, and not with the next renewal.

func deletesDrainTable(m netlink.Message) bool {
	return m.Header.Type == unix.NFNL_SUBSYS_NFTABLES<<8|unix.NFT_MSG_DELTABLE && bytes.Contains(m.Data, []byte(tablePrefix))
}

func (k *Kernel) restoreTables(host interfaces) {
	for t, p := range k.forwarding {
		if p.flushed != nil && !t.Exists(k.netfilter) {
			p.flushed()
		}
	}

	for name := range k.keeping {
		if !arpTable(name).Exists(k.netfilter) {
			_ = k.mute(name, host) // the next Keep tries again, and reports a failure
		}
	}
}
