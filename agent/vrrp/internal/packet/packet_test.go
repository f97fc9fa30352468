package packet

import (
	"encoding/binary"
	"encoding/hex"
	"net/netip"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/lvs-director/terraform-provider-lvs/internal/inetsum"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

var equalAddrs = cmpopts.EquateComparable(netip.Addr{})

func addr(s string) netip.Addr { return netip.MustParseAddr(s) }

func unhex(t testing.TB, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(s)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

func samplePacket() Packet {
	return Packet{Version: 3, VirtualRouterID: 51, Priority: 150, Interval: time.Second,
		Addresses: []netip.Addr{addr("192.0.2.100"), addr("192.0.2.7")}}
}

// seal sets the checksum of RFC 9568.
func seal(message []byte) []byte {
	binary.BigEndian.PutUint16(message[6:], 0)
	binary.BigEndian.PutUint16(message[6:], inetsum.Of(message).Checksum())
	return message
}

// changed returns the sample message after a change, with a correct checksum.
func changed(change func(b []byte)) []byte {
	b := message(samplePacket())
	change(b)
	return seal(b)
}

// message returns an advert from 192.0.2.11 to the multicast group.
func message(p Packet) []byte {
	return p.AppendTo(nil, addr("192.0.2.11"), MulticastGroup(spec.IPv4), ChecksumMessage)
}

// datagramFrom returns a multicast advert with its IP header.
func datagramFrom(source netip.Addr, p Packet) []byte {
	return AppendDatagram(nil, source, MulticastGroup(spec.FamilyOf(source)), 255, p, ChecksumMessage)
}

func parse(b []byte) (Packet, Checksum, DropReason) {
	return Parse(b, Version3, addr("192.0.2.11"), MulticastGroup(spec.IPv4), false, nil)
}

// The expected bytes were calculated by hand: 3<<4|1, 51, 150, 2 addresses, 100 centiseconds, and the complement of
// 0x3133+0x9602+0x0064+0xc000+0x0264+0xc000+0x0207.
func TestPacket_33_GoldenBytes(t *testing.T) {
	t.Parallel()
	want := "31339602" + "0064b3f9" + "c0000264" + "c0000207"
	if diff := cmp.Diff(want, hex.EncodeToString(message(samplePacket()))); diff != "" {
		t.Error(diff)
	}
	got, checksum, drop := parse(unhex(t, want))
	if drop != Accepted || checksum != ChecksumMessage {
		t.Errorf("checksum %d, drop %q", checksum, drop)
	}
	if diff := cmp.Diff(samplePacket(), got, equalAddrs); diff != "" {
		t.Error(diff)
	}
}

func TestPacket_9_PseudoHeaderChecksumIsAcceptedAndDistinguished(t *testing.T) {
	t.Parallel()
	b := message(samplePacket())
	src, dst := addr("192.0.2.11").As4(), MulticastGroup(spec.IPv4).As4()
	binary.BigEndian.PutUint16(b[6:], 0)
	binary.BigEndian.PutUint16(b[6:], (inetsum.Of(b) + inetsum.Of(src[:]) + inetsum.Of(dst[:]) + Protocol + inetsum.Sum(len(b))).Checksum())
	if _, checksum, drop := parse(b); checksum != ChecksumPseudoHeader || drop != Accepted {
		t.Errorf("checksum %d, drop %q", checksum, drop)
	}
	if _, _, drop := Parse(b, Version3, addr("192.0.2.12"), MulticastGroup(spec.IPv4), false, nil); drop != DropChecksum {
		t.Errorf("from another source: drop %q, want %q", drop, DropChecksum)
	}
}

func TestPacket_Drops(t *testing.T) {
	t.Parallel()
	version := func(v byte) []byte { return changed(func(b []byte) { b[0] = v<<4 | typeAdvertisement }) }
	tests := map[string]struct {
		message []byte
		want    DropReason
	}{
		"3 version 0":                      {version(0), DropVersion},
		"3 version 1":                      {version(1), DropVersion},
		"3 version 2":                      {version(2), DropVersion},
		"3 version 4":                      {version(4), DropVersion},
		"3 version 15":                     {version(15), DropVersion},
		"4 type 0":                         {changed(func(b []byte) { b[0] = 3 << 4 }), DropType},
		"4 type 2":                         {changed(func(b []byte) { b[0] = 3<<4 | 2 }), DropType},
		"5 empty":                          {nil, DropLength},
		"5 count larger than the message":  {changed(func(b []byte) { b[3] = 3 }), DropLength},
		"8 message checksum":               {message(samplePacket()), Accepted},
		"17 interval 0":                    {changed(func(b []byte) { b[4], b[5] = 0, 0 }), DropInterval},
		"17 interval 0 with reserved bits": {changed(func(b []byte) { b[4], b[5] = 0xf0, 0 }), DropInterval},
		"18 count 0":                       {changed(func(b []byte) { b[3] = 0 }), DropCount},
		"21 reserved bits":                 {changed(func(b []byte) { b[4] |= 0xf0 }), Accepted},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if _, _, got := parse(test.message); got != test.want {
				t.Errorf("drop %q, want %q", got, test.want)
			}
		})
	}
}

func TestPacket_5_EveryTruncationIsDropped(t *testing.T) {
	t.Parallel()
	whole := message(samplePacket())
	for n := range whole {
		if _, _, drop := parse(seal(append(make([]byte, 0, 8), whole[:max(n, HeaderLen)]...))[:n]); drop == Accepted {
			t.Errorf("%d of %d bytes were accepted", n, len(whole))
		}
	}
}

func TestPacket_8_EveryFlippedBitIsDropped(t *testing.T) {
	t.Parallel()
	whole := message(samplePacket())
	for bit := range len(whole) * 8 {
		b := append([]byte(nil), whole...)
		b[bit/8] ^= 1 << (bit % 8)
		if _, _, drop := parse(b); drop == Accepted {
			t.Errorf("accepted with bit %d flipped", bit)
		}
	}
}

func TestPacket_29_IntervalHasTwelveBits(t *testing.T) {
	t.Parallel()
	for _, centiseconds := range []int{1, 100, 4095} {
		p := samplePacket()
		p.Interval = time.Duration(centiseconds) * 10 * time.Millisecond
		b := message(p)
		if got := int(binary.BigEndian.Uint16(b[4:])); got != centiseconds {
			t.Errorf("%d cs are sent as %d", centiseconds, got)
		}
		if got, _, drop := parse(b); drop != Accepted || got.Interval != p.Interval {
			t.Errorf("%d cs are read as %s, drop %q", centiseconds, got.Interval, drop)
		}
	}
}

func TestPacket_31_AddressesKeepTheirOrder(t *testing.T) {
	t.Parallel()
	want := []netip.Addr{addr("192.0.2.100"), addr("192.0.2.7"), addr("198.51.100.1")}
	p := samplePacket()
	p.Addresses = want
	got, _, _ := parse(message(p))
	if diff := cmp.Diff(want, got.Addresses, equalAddrs); diff != "" {
		t.Error(diff)
	}
}

func TestDatagram_26_HeaderMatchesTheRFC(t *testing.T) {
	t.Parallel()
	b := AppendDatagram([]byte("before"), addr("192.0.2.11"), MulticastGroup(spec.IPv4), 255, samplePacket(), 0)[len("before"):]
	// Version and length, class selector 6, total length, no fragment, TTL 255, protocol 112, checksum.
	want := "45c0" + "0024" + "00000000" + "ff70" + "1801" + "c000020b" + "e0000012"
	if diff := cmp.Diff(want[:20], hex.EncodeToString(b[:10])); diff != "" {
		t.Error(diff)
	}
	if inetsum.Of(b[:IPv4HeaderLen]).Checksum() != 0 {
		t.Errorf("header checksum %x", b[10:12])
	}
	if diff := cmp.Diff(want[24:], hex.EncodeToString(b[12:IPv4HeaderLen])); diff != "" {
		t.Error(diff)
	}
	d, drop := ParseDatagram(b)
	if d.Source != addr("192.0.2.11") || d.Destination != MulticastGroup(spec.IPv4) || d.TTL != 255 ||
		drop != Accepted ||
		len(d.Message) != HeaderLen+8 {
		t.Errorf("%+v, drop %q", d, drop)
	}
}

func TestDatagram_Drops(t *testing.T) {
	t.Parallel()
	with := func(change func(b []byte)) []byte {
		b := datagramFrom(addr("192.0.2.11"), samplePacket())
		change(b)
		return b
	}
	tests := map[string]struct {
		datagram []byte
		want     DropReason
	}{
		"22 IPv6 by its version":       {with(func(b []byte) { b[0] = 6<<4 | 5 }), DropIPHeader},
		"neither IPv4 nor IPv6":        {with(func(b []byte) { b[0] = 5<<4 | 5 }), DropIPHeader},
		"another protocol":             {with(func(b []byte) { b[9] = 17 }), DropIPHeader},
		"header shorter than allowed":  {with(func(b []byte) { b[0] = 4<<4 | 4 }), DropIPHeader},
		"header longer than the whole": {with(func(b []byte) { b[0] = 4<<4 | 15 }), DropIPHeader},
		"total length past the buffer": {with(func(b []byte) { b[3]++ }), DropIPHeader},
		"total length within header":   {with(func(b []byte) { b[3] = 19 }), DropIPHeader},
		"nothing":                      {nil, DropIPHeader},
	}
	for name, test := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			if _, got := ParseDatagram(test.datagram); got != test.want {
				t.Errorf("drop %q, want %q", got, test.want)
			}
		})
	}
}

func TestDatagram_6_PaddingIsNotPartOfTheMessage(t *testing.T) {
	t.Parallel()
	b := datagramFrom(addr("192.0.2.11"), samplePacket())
	d, drop := ParseDatagram(append(b, 0xde, 0xad, 0xbe, 0xef))
	if drop != Accepted {
		t.Fatalf("drop %q", drop)
	}
	if _, checksum, drop := Parse(
		d.Message,
		Version3,
		d.Source,
		d.Destination, false, nil); checksum != ChecksumMessage ||
		drop != Accepted {
		t.Errorf("checksum %d, drop %q", checksum, drop)
	}
}

func FuzzPacket_25_NeverPanics(f *testing.F) {
	f.Add(datagramFrom(addr("192.0.2.11"), samplePacket()))
	f.Add(
		datagramFrom(
			addr("192.0.2.11"),
			Packet{Version: 3, VirtualRouterID: 1, Priority: 255, Interval: 10 * time.Millisecond},
		),
	)
	f.Add([]byte{0x45})
	v2 := Packet{
		Version:         Version2,
		VirtualRouterID: 1,
		Priority:        1,
		Interval:        time.Second,
		Addresses:       samplePacket().Addresses,
		Authentication:  PasswordAuthentication("s3cret"),
	}
	f.Add(datagramFrom(addr("192.0.2.11"), v2))
	f.Add(datagramFrom(addr("fe80::b"), samplePacket6()))
	f.Fuzz(func(t *testing.T, b []byte) {
		d, drop := ParseDatagram(b)
		if drop != Accepted {
			return
		}
		for _, version := range []uint8{Version2, Version3} {
			p, checksum, drop := Parse(d.Message, version, d.Source, d.Destination, false, nil)
			if drop != Accepted {
				continue
			}
			// An accepted packet can be encoded, and parsing that returns the same packet.
			again, _, drop := Parse(
				p.AppendTo(nil, d.Source, d.Destination, checksum),
				version,
				d.Source,
				d.Destination, false, nil)

			if drop != Accepted {
				t.Fatalf("%+v sent again is dropped: %q", p, drop)
			}
			if diff := cmp.Diff(p, again, equalAddrs); diff != "" {
				t.Fatal(diff)
			}
		}
	})
}

func samplePacket2() Packet {
	p := samplePacket()
	p.Version = Version2
	return p
}

func samplePacket6() Packet {
	p := samplePacket()
	p.Addresses = []netip.Addr{addr("fe80::51"), addr("2001:db8::100")}
	return p
}

// sum16 adds 16-bit words with carries. It is independent of the tested code.
func sum16(words ...uint16) uint16 {
	total := 0
	for _, w := range words {
		if total += int(w); total > 0xffff {
			total -= 0xffff
		}
	}
	return uint16(total)
}

func words16(b []byte) (all []uint16) {
	for ; len(b) > 1; b = b[2:] {
		all = append(all, binary.BigEndian.Uint16(b))
	}
	return all
}

func TestPacket_33_GoldenBytesOfEveryVersionAndFamily(t *testing.T) {
	t.Parallel()
	four, six := addr("192.0.2.11"), addr("fe80::b")
	password := samplePacket2()
	password.Authentication = PasswordAuthentication("s3cret")
	for name, test := range map[string]struct {
		packet   Packet
		source   netip.Addr
		checksum Checksum
		want     string
	}{
		"version 3, IPv4, RFC 9568": {samplePacket(), four, ChecksumMessage, "31339602" + "0064b3f9" + "c0000264" + "c0000207"},
		// The pseudo-header adds 0xc000+0x020b+0xe000+0x0012+112+16 to the sum.
		"version 3, IPv4, RFC 5798": {samplePacket(), four, ChecksumPseudoHeader, "31339602" + "0064115b" + "c0000264" + "c0000207"},
		"version 2":                 {samplePacket2(), four, ChecksumMessage, "21339602" + "0001c45c" + "c0000264" + "c0000207" + "0000000000000000"},
		"version 2 has one checksum": {samplePacket2(), four, ChecksumPseudoHeader,
			"21339602" + "0001c45c" + "c0000264" + "c0000207" + "0000000000000000"},
		"version 2 with a password": {password, four, ChecksumMessage, "21339602" + "01018742" + "c0000264" + "c0000207" + "7333637265740000"},
		"version 3, IPv6": {samplePacket6(), six, ChecksumMessage, "31339602" + "0064" + "0ca2" +
			"fe800000000000000000000000000051" + "20010db8000000000000000000000100"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := MulticastGroup(spec.FamilyOf(test.source))
			got := test.packet.AppendTo(nil, test.source, all, test.checksum)
			if diff := cmp.Diff(test.want, hex.EncodeToString(got)); diff != "" {
				t.Error(diff)
			}
			covered := words16(got)
			if all.Is6() || test.packet.Version == Version3 && test.checksum == ChecksumPseudoHeader {
				covered = append(covered, words16(test.source.AsSlice())...)
				covered = append(covered, words16(all.AsSlice())...)
				covered = append(covered, Protocol, uint16(len(got)))
			}
			if s := sum16(covered...); s != 0xffff {
				t.Errorf("all words with the checksum add up to %#x", s)
			}
			read, _, drop := Parse(got, test.packet.Version, test.source, all, false, nil)
			if drop != Accepted {
				t.Fatalf("drop %q", drop)
			}
			if diff := cmp.Diff(test.packet, read, equalAddrs); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestPacket_30_Version2EndsWithAuthenticationData(t *testing.T) {
	t.Parallel()
	whole := message(samplePacket2())
	if want := HeaderLen + 2*4 + 8; len(whole) != want {
		t.Fatalf("%d bytes, want %d", len(whole), want)
	}
	if diff := cmp.Diff(make([]byte, 8), whole[len(whole)-8:]); diff != "" {
		t.Error(diff)
	}
	whole[len(whole)-1] = 1 // the checksum includes it
	if _, _, drop := Parse(whole, Version2, addr("192.0.2.11"), MulticastGroup(spec.IPv4), false, nil); drop != DropChecksum {
		t.Errorf("drop %q", drop)
	}
}

func TestPacket_5_EveryTruncationOfEveryVersionIsDropped(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		packet Packet
		source netip.Addr
	}{
		"version 2": {samplePacket2(), addr("192.0.2.11")},
		"IPv6":      {samplePacket6(), addr("fe80::b")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			all := MulticastGroup(spec.FamilyOf(test.source))
			whole := test.packet.AppendTo(nil, test.source, all, ChecksumMessage)
			for n := range whole {
				if _, _, drop := Parse(whole[:n], test.packet.Version, test.source, all, false, nil); drop != DropLength {
					t.Errorf("%d of %d bytes: drop %q", n, len(whole), drop)
				}
			}
		})
	}
}

func TestPacket_7_EveryFlippedBitOfVersion2IsDropped(t *testing.T) {
	t.Parallel()
	whole := message(samplePacket2())
	for bit := range len(whole) * 8 {
		b := append([]byte(nil), whole...)
		b[bit/8] ^= 1 << (bit % 8)
		if _, _, drop := Parse(b, Version2, addr("192.0.2.11"), MulticastGroup(spec.IPv4), false, nil); drop == Accepted {
			t.Errorf("accepted with bit %d flipped", bit)
		}
	}
}

func TestPacket_7_Version2HasNoPseudoHeader(t *testing.T) {
	t.Parallel()
	b := message(samplePacket2())
	binary.BigEndian.PutUint16(b[6:], 0)
	binary.BigEndian.PutUint16(b[6:], (inetsum.Of(b) + pseudoHeader(len(b), addr("192.0.2.11"), MulticastGroup(spec.IPv4))).Checksum())
	if _, _, drop := Parse(b, Version2, addr("192.0.2.11"), MulticastGroup(spec.IPv4), false, nil); drop != DropChecksum {
		t.Errorf("drop %q", drop)
	}
}

func TestPacket_10_IPv6NeedsThePseudoHeader(t *testing.T) {
	t.Parallel()
	source, all := addr("fe80::b"), MulticastGroup(spec.IPv6)
	b := samplePacket6().AppendTo(nil, source, all, ChecksumMessage)
	if _, checksum, drop := Parse(b, Version3, source, all, false, nil); checksum != ChecksumPseudoHeader || drop != Accepted {
		t.Errorf("checksum %d, drop %q", checksum, drop)
	}
	if _, _, drop := Parse(b, Version3, addr("fe80::c"), all, false, nil); drop != DropChecksum {
		t.Errorf("from another source: drop %q", drop)
	}
	if _, _, drop := Parse(seal(b), Version3, source, all, false, nil); drop != DropChecksum {
		t.Errorf("over the message alone: drop %q", drop)
	}
}

func TestPacket_20_FirstIPv6AddressIsLinkLocal(t *testing.T) {
	t.Parallel()
	source, all := addr("fe80::b"), MulticastGroup(spec.IPv6)
	for first, want := range map[string]DropReason{"fe80::51": Accepted, "febf::51": Accepted, "fec0::51": DropAddress, "2001:db8::51": DropAddress} {
		p := samplePacket6()
		p.Addresses[0] = addr(first)
		if _, _, drop := Parse(p.AppendTo(nil, source, all, 0), Version3, source, all, false, nil); drop != want {
			t.Errorf("%s: drop %q, want %q", first, drop, want)
		}
	}
}

func TestPacket_3_VersionIsTheConfiguredOne(t *testing.T) {
	t.Parallel()
	source, all := addr("192.0.2.11"), MulticastGroup(spec.IPv4)
	if _, _, drop := Parse(message(samplePacket2()), Version3, source, all, false, nil); drop != DropVersion {
		t.Errorf("version 2 for 3: drop %q", drop)
	}
	if _, _, drop := Parse(message(samplePacket()), Version2, source, all, false, nil); drop != DropVersion {
		t.Errorf("version 3 for 2: drop %q", drop)
	}
}

func TestPacket_15_IntervalOfVersion2IsInSeconds(t *testing.T) {
	t.Parallel()
	for _, interval := range []time.Duration{time.Second, 100 * time.Second, 255 * time.Second} {
		p := samplePacket2()
		p.Interval = interval
		b := message(p)
		if got := time.Duration(b[5]) * time.Second; got != interval {
			t.Errorf("%s is sent as %s", interval, got)
		}
		if got, _, drop := Parse(
			b,
			Version2,
			addr("192.0.2.11"),
			MulticastGroup(spec.IPv4), false, nil); drop != Accepted ||
			got.Interval != interval {
			t.Errorf("%s is read as %s, drop %q", interval, got.Interval, drop)
		}
	}
}

func TestDatagram_26_IPv6HeaderMatchesTheRFC(t *testing.T) {
	t.Parallel()
	b := datagramFrom(addr("fe80::b"), samplePacket6())
	// Version and traffic class, payload length, next header 112, hop limit 255, link-local source, ff02::12.
	want := "6c000000" + "0028" + "70" + "ff" + "fe80000000000000000000000000000b" + "ff020000000000000000000000000012"
	if diff := cmp.Diff(want, hex.EncodeToString(b[:IPv6HeaderLen])); diff != "" {
		t.Error(diff)
	}
	d, drop := ParseDatagram(append(b, 0xde, 0xad))
	if d.Source != addr("fe80::b") || d.Destination != addr("ff02::12") || d.TTL != 255 || drop != Accepted ||
		len(d.Message) != HeaderLen+32 {
		t.Errorf("%+v, drop %q", d, drop)
	}
}
