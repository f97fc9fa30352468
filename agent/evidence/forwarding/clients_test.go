package forwarding

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
)

func TestClientsIn_TakesRemoteClientsThatThisDirectorForwards(t *testing.T) {
	t.Parallel()
	const net6 = "2001:0db8:0000:0000:0000:0000:0000:"
	const table = `Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Origin Expires
TCP C6336401 C350 C0000264 0050 0A000015 0050 ESTABLISHED LOCAL      899
TCP C6336401 C351 C0000264 0050 0A000016 0050 TIME_WAIT   LOCAL      100
UDP C6336402 C350 C0000264 0035 0A000015 0035 UDP         LOCAL      200
TCP C6336403 C350 C0000264 0050 0A000015 0050 ESTABLISHED SYNC       899
TCP C6336400 0000 C0000264 0050 0A000015 0050 ASSURED     LOCAL      300
TCP C000020B C350 C0000264 0050 0A000015 0050 ESTABLISHED LOCAL      899
TCP C000020C C350 C0000264 0050 0A000015 0050 CLOSE       LOCAL        9
TCP C6336404 C350 C0000265 0050 0A000015 0050 ESTABLISHED LOCAL      899
TCP ` + net6 + `0001 C350 ` + net6 + `0100 01BB ` + net6 + `0021 01BB ESTABLISHED LOCAL      899
TCP C6336405 C350 C0000264 00`
	own := map[netip.Addr]string{}
	for _, a := range []string{"192.0.2.11", "192.0.2.100", "2001:db8::100"} {
		own[netip.MustParseAddr(a)] = "eth0"
	}
	got := map[string][]netip.Addr{}
	for at, clients := range clientsIn(conntable.Parse(strings.NewReader(table)), own, []netip.Addr{netip.MustParseAddr("192.0.2.12")}) {
		got[at.String()] = clients
	}
	const want = "map[192.0.2.100:0:[198.51.100.1 198.51.100.2] 192.0.2.100:53:[198.51.100.2] 192.0.2.100:80:[198.51.100.1] " +
		"[2001:db8::100]:0:[2001:db8::1] [2001:db8::100]:443:[2001:db8::1]]"
	if fmt.Sprint(got) != want {
		t.Errorf("got %v\nwant %s", got, want)
	}
}
