package connreset

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/conntable"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

const connection = "TCP C6336401 0001 C0000264 0050 0A000001 0050 ESTABLISHED LOCAL 899\n"

var removals = []ipvs.Op{{
	Service: ipvs.ServiceKey{Address: netip.MustParseAddrPort("192.0.2.100:80")}, Server: netip.MustParseAddrPort("10.0.0.1:80"),
}}

func TestOnlyOpenConnectionsOfTheRemovedServerAreSelected(t *testing.T) {
	const table = connection + `TCP C6336401 0002 C0000264 0050 0A000001 0050 ESTABLISHED SYNC 899
TCP C6336401 0003 C0000264 0050 0A000002 0050 ESTABLISHED LOCAL 899
TCP C6336401 0004 C0000265 0050 0A000001 0050 ESTABLISHED LOCAL 899
TCP C6336401 0005 C0000264 0050 0A000001 0050 SYN_RECV LOCAL 50
SCTP C6336401 0006 C0000264 0050 0A000001 0050 ESTABLISHED LOCAL 899
TCP C6336401 0000 C0000264 0050 0A000001 0050 ESTABLISHED LOCAL 300
`
	found, complete := find(conntable.Parse(strings.NewReader(table)), removals, time.Now().Add(time.Hour))
	if got, want := fmt.Sprint(found), "map[192.0.2.100:80:[198.51.100.1:1 198.51.100.1:2]]"; got != want || !complete {
		t.Errorf("got %s, complete = %t; want %s", got, complete, want)
	}
}

func TestLargeTableDoesNotDelayTheRemoval(t *testing.T) {
	found, complete := find(conntable.Parse(strings.NewReader(strings.Repeat(connection, 10*readBatch))), removals, time.Time{})
	if n := len(found[removals[0].Service.Address]); complete || n == 0 || n > readBatch {
		t.Errorf("read %d entries after the deadline, complete = %t", n, complete)
	}
}
