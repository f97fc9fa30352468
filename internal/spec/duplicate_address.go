package spec

import (
	"fmt"
	"net/netip"
)

// HideVIPsFromARP is the command that keeps a real server from replying to ARP for the addresses on lo.
const HideVIPsFromARP = "sysctl -w net.ipv4.conf.all.arp_ignore=1 net.ipv4.conf.all.arp_announce=2"

// FixServerExposesVIP returns the fix for a real server that replies to ARP or neighbor discovery for a VIP.
func FixServerExposesVIP(vip netip.Addr) string {
	if vip.Is6() {
		return fmt.Sprintf("the server needs %s, so move it to lo there, where neighbor discovery does not expose it", vip)
	}
	return FixByRunning(fmt.Sprintf("the server needs %s, so keep it there, on lo. On the server, now and at every boot, run", vip),
		HideVIPsFromARP)
}

// KeepVIPOnServers begins the advice about an unidentified host that has a VIP. Removing the VIP from a real server would
// break it.
const KeepVIPOnServers = "a real server with direct routing must keep the VIP, but on lo and with arp_ignore = 1 and arp_announce = 2"
