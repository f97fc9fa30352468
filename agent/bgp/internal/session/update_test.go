package session

import (
	"bytes"
	"encoding/binary"
	"log/slog"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/osrg/gobgp/v4/pkg/packet/bgp"
)

func TestUpdateEncoding(t *testing.T) {
	const origin, nextHop, prefix = " 400101 00 ", " 400304 c000020b ", " 20 cb007164"
	const prefix6 = " 80 20010db8000100000000000000000100"
	plain, lastResort := Routes{vip: {}}, Routes{vip: {LastResort: true}}
	six := Routes{netip.MustParseAddr("2001:db8:1::100"): {}}
	for name, tt := range map[string]struct {
		localAS        int64
		twoOctet, ipv6 bool
		from, to       Routes
		want           string
	}{
		"community": {localAS: 65001, from: plain, to: Routes{vip: {Communities: []uint32{65000<<16 | 7}}},
			want: "001b" + origin + "400206 0201 0000fde9" + nextHop + "c00804 fde80007" + prefix},
		"eBGP last resort": {localAS: 65001, from: plain, to: lastResort,
			want: "0020" + origin + "400212 0204" + strings.Repeat("0000fde9", 4) + nextHop + prefix},
		"iBGP":             {localAS: 65000, to: plain, want: "0015" + origin + "400200" + nextHop + "400504 00000064" + prefix},
		"iBGP last resort": {localAS: 65000, to: lastResort, want: "0015" + origin + "400200" + nextHop + "400504 00000000" + prefix},
		"two-octet router": {localAS: 65001, twoOctet: true, to: plain, want: "0012" + origin + "400204 0201 fde9" + nextHop + prefix},
		"four-octet AS for a two-octet router": {localAS: 4200000000, twoOctet: true, to: plain,
			want: "001b" + origin + "400204 0201 5ba0" + nextHop + "c01106 0201 fa56ea00" + prefix},
		"IPv6": {localAS: 65001, ipv6: true, to: six,
			want: "0036" + origin + "400206 0201 0000fde9 800e26 000201 10 20010db8000000000000000000000011 00" + prefix6},
		"IPv6 withdrawal": {localAS: 65001, ipv6: true, from: six, want: "0017 800f14 000201" + prefix6},
	} {
		e := encoder{testConfig(), Terms{fourOctetAS: !tt.twoOctet}}
		if e.Peer.LocalAS = tt.localAS; tt.ipv6 {
			e.Peer.Address, e.NextHop = netip.MustParseAddr("2001:db8::1"), netip.MustParseAddr("2001:db8::11")
		}
		if got, want := e.updates(tt.from, tt.to, false), frame(t, "02 0000"+tt.want); !bytes.Equal(got, want) {
			t.Errorf("%s:\n got %x\nwant %x", name, got, want)
		}
	}
}

// apply updates a router's table with IPv4 eBGP messages of at most limit bytes.
func apply(t *testing.T, table Routes, data []byte, limit int) {
	t.Helper()
	address := func(p bgp.PathNLRI) netip.Addr { return netip.MustParsePrefix(p.NLRI.String()).Addr() }
	for len(data) > 0 {
		length := int(binary.BigEndian.Uint16(data[16:]))
		message, err := bgp.ParseBGPMessage(data[:length])
		if err != nil || length > limit {
			t.Fatalf("message of %d bytes: %v", length, err)
		}
		update, _ := message.Body.(*bgp.BGPUpdate)
		var a Attributes
		for _, attribute := range update.PathAttributes {
			switch attribute := attribute.(type) {
			case *bgp.PathAttributeCommunities:
				a.Communities = attribute.Value
			case *bgp.PathAttributeAsPath:
				a.LastResort = attribute.Value[0].ASLen() > 1
			}
		}
		for _, p := range update.WithdrawnRoutes {
			delete(table, address(p))
		}
		for _, p := range update.NLRI {
			table[address(p)] = a
		}
		data = data[length:]
	}
}

func TestRouterFollowsRandomChanges(t *testing.T) {
	random, e := rand.New(rand.NewPCG(1, 2)), encoder{testConfig(), Terms{fourOctetAS: true}}
	communities := [][]uint32{nil, {1}, {2}, slices.Repeat([]uint32{3}, 1000)}
	table, sent := Routes{}, Routes{}
	for step := range 10 {
		next := Routes{}
		for range random.IntN(3000) {
			next[netip.AddrFrom4([4]byte{10, 0, byte(random.IntN(12)), byte(random.IntN(256))})] = Attributes{
				Communities: communities[random.IntN(len(communities))], LastResort: random.IntN(4) == 0,
			}
		}
		apply(t, table, e.updates(sent, next, false), 4096)
		if sent = next; !reflect.DeepEqual(table, next) {
			t.Fatalf("step %d: the router's %d routes differ from the director's %d", step, len(table), len(next))
		}
	}
}

func TestOversizedRouteDoesNotAffectOthers(t *testing.T) {
	for limit, fits := range map[int]bool{4096: false, 65535: true} {
		var log strings.Builder
		e, table := encoder{testConfig(), Terms{fourOctetAS: true, extendedMessages: fits}}, Routes{}
		e.Log = slog.New(slog.NewTextHandler(&log, nil))
		apply(t, table, e.updates(nil, Routes{vip: {Communities: make([]uint32, 2000)}, vip.Next(): {}}, false), limit)
		_, large := table[vip]
		if _, small := table[vip.Next()]; !small || large != fits || strings.Contains(log.String(), vip.String()) == fits {
			t.Errorf("limit %d: small route sent %t, large route sent %t, log %q", limit, small, large, &log)
		}
	}
}
