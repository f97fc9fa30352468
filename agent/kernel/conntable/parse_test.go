package conntable

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"
)

const ipv4Line = "TCP C6336401 C350 C0000264 0050 0A000001 1F90 FIN_WAIT    LOCAL       99\n"

func TestParseReadsTheKernelsFormat(t *testing.T) {
	t.Parallel()
	const table = "Pro FromIP   FPrt ToIP     TPrt DestIP   DPrt State       Origin Expires\n" + ipv4Line +
		"UDP 2001:0db8:0000:0000:0000:0000:0000:0001 C351 2001:0db8:0000:0000:0000:0000:0000:0064 0035 0A000002 0035 UDP         SYNC       300\n" +
		"TCP C6336401 C350 C0000264 0050 0A000001 1F90 FIN_WAIT    LOCAL\n" +
		"TCP C63364XX C350 C0000264 0050 0A000001 1F90 FIN_WAIT    LOCAL       99\n" +
		"TCP C6336401 C350 C0000264 00050 0A000001 1F90 FIN_WAIT    LOCAL       99\n" +
		"\n" +
		"IP  C6336400 0000 00000001 0000 0A000001 0000 ASSURED     LOCAL  2678400"

	at := netip.MustParseAddrPort
	want := []Entry{
		{"TCP", "FIN_WAIT", at("198.51.100.1:50000"), at("192.0.2.100:80"), at("10.0.0.1:8080"), true, 99 * time.Second},
		{"UDP", "UDP", at("[2001:db8::1]:50001"), at("[2001:db8::64]:53"), at("10.0.0.2:53"), false, 5 * time.Minute},
		{"IP", "ASSURED", at("198.51.100.0:0"), at("0.0.0.1:0"), at("10.0.0.1:0"), true, 31 * 24 * time.Hour},
	}
	if got := slices.Collect(Parse(strings.NewReader(table))); !slices.Equal(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
}

func TestParseAllocatesNothingForAnIPv4Entry(t *testing.T) {
	const entries = 1000
	table := strings.Repeat(ipv4Line, entries)

	read := 0
	allocations := testing.AllocsPerRun(1, func() {
		read = 0
		for range Parse(strings.NewReader(table)) {
			read++
		}
	})
	if read != entries || allocations > entries/10 {
		t.Errorf("%d entries took %v allocations", read, allocations)
	}
}
