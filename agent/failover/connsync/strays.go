package connsync

import (
	"fmt"
	"math"
	"net/netip"
	"time"

	"github.com/vishvananda/netlink"
	"github.com/vishvananda/netlink/nl"
	"golang.org/x/sys/unix"
)

// loadXFRM makes the kernel load the module for DropStrays. During a boot, that can take longer than MoveLead.
func loadXFRM() {
	// DropStrays reports a failure.
	if fd, err := unix.Socket(unix.AF_NETLINK, unix.SOCK_RAW|unix.SOCK_CLOEXEC, unix.NETLINK_XFRM); err == nil {
		_ = unix.Close(fd)
	}
}

func unlimitedLifetime() nl.XfrmLifetimeCfg {
	return nl.XfrmLifetimeCfg{SoftByteLimit: nl.XFRM_INF, HardByteLimit: nl.XFRM_INF, SoftPacketLimit: nl.XFRM_INF, HardPacketLimit: nl.XFRM_INF}
}

// DropStrays implements Network with inbound XFRM policies. The kernel checks those after IPVS has taken the packets that
// it knows, and before TCP resets the rest. Unlike firewall rules they expire, so a crash leaves nothing behind.
func (s *sockets) DropStrays(services []netip.AddrPort, lasts time.Duration) error {
	for _, at := range services {
		policy := &nl.XfrmUserpolicyInfo{
			Sel: nl.XfrmSelector{
				Family: uint16(familyOf(at.Addr())), Proto: unix.IPPROTO_TCP, PrefixlenD: uint8(at.Addr().BitLen()),
				Dport: nl.Swap16(at.Port()), DportMask: math.MaxUint16,
			},
			Lft: unlimitedLifetime(),
			Dir: uint8(netlink.XFRM_DIR_IN), Action: uint8(netlink.XFRM_POLICY_BLOCK),
			Priority: math.MaxUint32, // any IPsec policy comes first
		}
		copy(policy.Sel.Daddr[:], at.Addr().AsSlice())
		policy.Lft.HardAddExpiresSeconds = uint64(lasts / time.Second)

		request := nl.NewNetlinkRequest(nl.XFRM_MSG_UPDPOLICY, unix.NLM_F_ACK)
		request.AddData(policy)
		if _, err := request.Execute(unix.NETLINK_XFRM, 0); err != nil {
			return fmt.Errorf("add an XFRM policy for %s, which needs the module xfrm_user: %w", at, err)
		}
	}

	return nil
}
