package detour

import (
	"context"
	"errors"
	"net/netip"
	"os"

	"github.com/google/nftables"
	"github.com/vishvananda/netns"
	"golang.org/x/sys/unix"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nft"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/nlbatch"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockdiag"
)

// Preload implements Network. The agent may not load modules itself, so it makes requests that need them. It has its own
// socket, so that no move waits for it.
func (*Kernel) Preload() error {
	_, errSockets := sockdiag.ListeningPorts()

	conn, err := nlbatch.Open(netns.None(), unix.NETLINK_NETFILTER, exchangeTimeout)
	if err != nil {
		return errors.Join(errSockets, err)
	}
	defer conn.Close()

	errRules := rehearseRules(conn)
	preloadConntrack(conn)
	return errors.Join(errSockets, errRules)
}

// rehearseRules writes the rules of a successor, which need all the modules that those of a former holder do. They have no
// hook, and the same transaction deletes them, so neither a packet nor a list of the ruleset meets them.
func rehearseRules(conn *nlbatch.Conn) error {
	ipv4, nowhere := families[0], netip.IPv4Unspecified()

	tx := &nft.Transaction{Table: nft.Table{Family: nftables.TableFamilyNetdev, Name: tablePrefix + "preload"}}
	ipv4.replaceTable(tx, 1)
	tx.AddDynamicSet(listedSet, ipv4.keyType(), 1)
	ipv4.writeSort(tx, []Ports{{Address: nowhere}})
	ipv4.writePass(tx, []hop{{vip: nowhere, to: nowhere, index: loopbackIndex}})
	tx.DeleteTable()
	return tx.Commit(conn)
}

// preloadConntrack loads the netlink interface that lists published ports, if the host tracks connections.
func preloadConntrack(conn *nlbatch.Conn) {
	const getStatistics = 5 // IPCTNL_MSG_CT_GET_STATS

	if _, err := os.Stat("/proc/sys/net/netfilter/nf_conntrack_count"); err != nil {
		return
	}

	r := conn.NewRequest()
	r.Add(unix.NFNL_SUBSYS_CTNETLINK<<8|getStatistics, 0, func(b []byte) []byte {
		return append(b, unix.AF_UNSPEC, unix.NFNETLINK_V0, 0, 0)
	})
	_ = conn.Exchange(context.Background(), r, func(nlbatch.Reply) (last bool, _ error) { return true, nil }) // drains work without that module
}
