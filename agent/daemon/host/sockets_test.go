package host

import (
	"fmt"
	"strings"
	"testing"
)

func TestParseSockets(t *testing.T) {
	const table = `  sl  local_address rem_address   st tx_queue
   0: 00000000:0050 00000000:0000 0A 00000000:00000000
   1: 640200C0:0050 076433C6:9C40 06 00000000:00000000
   2: 640200C0:0050 086433C6:9C40 03 00000000:00000000
   3: 0000000000000000FFFF0000640200C0:01BB 0000000000000000FFFF0000076433C6:9C41 01 0
   4: B80D0120000000000000000000010000:0050 B80D0120000000000000000001000000:9C42 01 0
   5: 6402:0050 0764:9C40 01 0`
	const want = "[{0.0.0.0:80 invalid AddrPort} {192.0.2.100:80 198.51.100.7:40000} {192.0.2.100:443 198.51.100.7:40001} " +
		"{[2001:db8::100]:80 [2001:db8::1]:40002}]"
	if got := fmt.Sprint(parseSockets(strings.NewReader(table))); got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}
