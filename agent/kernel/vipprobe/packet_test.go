package vipprobe

import (
	"net/netip"
	"testing"

	"golang.org/x/sys/unix"
)

// synACK returns the response to a handshake with token 0.
func synACK(to request, options ...byte) []byte {
	back := request{from: to.to, to: to.from}
	return back.inIP(unix.IPPROTO_TCP, routedHops, back.segment(7, 0, flagSYN|flagACK, options...))
}

func handshakes() []request {
	return []request{
		{from: netip.MustParseAddrPort("192.0.2.11:50000"), to: netip.MustParseAddrPort("192.0.2.100:80")},
		{from: netip.MustParseAddrPort("[2001:db8::11]:50000"), to: netip.MustParseAddrPort("[2001:db8::100]:80")},
	}
}

func TestResponseHasTheSegmentSize(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		options []byte
		want    int
	}{
		"no options":           {nil, 0},
		"first":                {[]byte{2, 4, 0x05, 0xa0}, 1440},
		"after padding":        {[]byte{1, 1, 4, 2, 2, 4, 0x02, 0x18}, 536},
		"after the end":        {[]byte{0, 0, 0, 0, 2, 4, 0x02, 0x18}, 0},
		"option of length 0":   {[]byte{8, 0, 0, 0, 2, 4, 0x02, 0x18}, 0},
		"option past the size": {[]byte{1, 1, 2, 4}, 0},
	} {
		for _, r := range handshakes() {
			if got, ok := parseResponse(synACK(r, c.options...)); !ok || got != (response{to: r, sequence: 7, segmentSize: c.want}) {
				t.Errorf("%s: %+v, %v; want size %d for %+v", name, got, ok, c.want, r)
			}
		}
	}
}

func FuzzParseResponse(f *testing.F) {
	for _, r := range handshakes() {
		f.Add(synACK(r, 2, 4, 0x05, 0xb4))
	}
	f.Fuzz(func(t *testing.T, packet []byte) {
		if got, ok := parseResponse(packet); ok && (!got.to.to.IsValid() || got.segmentSize < 0 || got.segmentSize > 0xffff) {
			t.Errorf("%+v", got)
		}
	})
}
