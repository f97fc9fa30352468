package bgp

import (
	"hash/fnv"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"strconv"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// identifier returns the BGP identifier: the one that is asked for, the address that sessions come from, or any number
// that no other director has.
func identifier(peers map[string]spec.BGPPeer) netip.Addr {
	if id := spec.RouterID(peers); id.IsValid() {
		return id
	}
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		v := peers[name]
		if v.SourceAddress.Is4() {
			return v.SourceAddress
		}
		if v.Address.Is4() {
			if a := addressTowards(v.Address); a.Is4() {
				return a
			}
		}
	}
	host, _ := os.Hostname() // an empty name is one, too
	var source netip.Addr
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		if source = addressTowards(peers[name].Router()); source.IsValid() {
			break
		}
	}
	return hashedIdentifier(host, source)
}

// hashedIdentifier derives an identifier that is a unicast address, which routers without RFC 6286 require.
func hashedIdentifier(host string, source netip.Addr) netip.Addr {
	const firstMulticast = 224
	sum := fnv.New32a()
	for input := append([]byte(host), source.AsSlice()...); ; input = []byte{1} {
		_, _ = sum.Write(input) // it never fails
		id := netip.AddrFrom4([4]byte(sum.Sum(nil))).Next()
		if id.IsValid() && !id.IsLoopback() && id.As4()[0] != 0 && id.As4()[0] < firstMulticast {
			return id
		}
	}
}

// addressTowards returns the address of this machine on the way to another. Nothing is sent.
func addressTowards(a netip.Addr) netip.Addr {
	connection, err := net.Dial("udp", net.JoinHostPort(a.String(), strconv.Itoa(portBGP)))
	if err != nil {
		return netip.Addr{}
	}
	defer func() { _ = connection.Close() }()
	if local, ok := connection.LocalAddr().(*net.UDPAddr); ok {
		return local.AddrPort().Addr().Unmap()
	}
	return netip.Addr{}
}
