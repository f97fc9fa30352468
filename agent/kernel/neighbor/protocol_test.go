package neighbor

import (
	"net/netip"
	"testing"
)

// No packet may crash the parsers.
func FuzzAnyPacketIsRead(f *testing.F) {
	advert := append([]byte{0x60, 0, 0, 0, 0, 24, 58, 255, 39: 0, 136, 47: 0}, netip.MustParseAddr("2001:db8::21").AsSlice()...)
	if _, ok := (NDP{}).ParseReply(advert); !ok {
		f.Fatal("the seed is not a neighbor advertisement")
	}
	f.Add(advert)
	f.Fuzz(func(t *testing.T, packet []byte) {
		for _, by := range []Protocol{ARP{}, NDP{}} {
			if reply, ok := by.ParseReply(packet); ok && !reply.Address.IsValid() {
				t.Errorf("%T accepts a reply without an address", by)
			}
		}
	})
}
