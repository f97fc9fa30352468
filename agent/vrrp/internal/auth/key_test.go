package auth

import (
	"bytes"
	"encoding/hex"
	"os"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/packet"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestKeys_MatchAdvertsCapturedFromKeepalived(t *testing.T) {
	t.Parallel()
	keys := NewKeys(&spec.AuthHMAC{Keys: map[string]*spec.HMACKey{
		"7": {Secret: "hex:000102030405060708090a0b0c0d0e0f101112131415161718191a1b1c1d1e1f"},
	}})
	vectors, err := os.ReadFile("testdata/keepalived-2.4.3.txt")
	if err != nil {
		t.Fatal(err)
	}
	for line := range strings.Lines(string(vectors)) {
		name, digits, _ := strings.Cut(strings.TrimSpace(line), "|")
		captured, _ := hex.DecodeString(digits)
		d, _ := packet.ParseDatagram(captured)
		p, checksum, drop := packet.Parse(d.Message, d.Message[0]>>4, d.Source, d.Destination, false, nil)
		advert, trailer := packet.SplitTrailer(d.Message, d.Source.BitLen()/8)
		if drop != packet.Accepted || trailer == nil {
			t.Fatalf("%s: dropped as %q, trailer %x", name, drop, trailer)
		}
		sequence, ok := keys.Verify(advert, trailer, d.Source)
		ours := packet.AppendDatagram(nil, d.Source, d.Destination, d.TTL, p, checksum)
		ours = packet.AppendTrailer(ours, keys[7].Sign(packet.MessageOf(ours), d.Source, sequence))
		if encoded, _ := packet.ParseDatagram(ours); !ok || !bytes.Equal(encoded.Message, d.Message) {
			t.Errorf("%s: verified: %t\n got %x\nwant %x", name, ok, encoded.Message, d.Message)
		}

		if _, ok := keys.Verify(advert, trailer, d.Source.Next()); ok {
			t.Errorf("%s is accepted from another source", name)
		}
		for i := range d.Message {
			d.Message[i] ^= 1
			if _, ok := keys.Verify(advert, trailer, d.Source); ok != (i == 6 || i == 7) { // the checksum is not signed
				t.Errorf("%s with a change in byte %d: verified: %t", name, i, ok)
			}
			d.Message[i] ^= 1
		}
	}
}
