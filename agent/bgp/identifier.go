package bgp

import (
	"hash/fnv"
	"maps"
	"net/netip"
	"os"
	"slices"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// identifier returns the BGP identifier: the configured one, else the source address of a session, else a hash that is
// specific to this director.
func (s *Server) identifier(peers map[string]spec.BGPPeer) netip.Addr {
	if id := spec.RouterID(peers); id.IsValid() {
		return id
	}

	for _, name := range slices.Sorted(maps.Keys(peers)) {
		v := peers[name]
		if v.SourceAddress.Is4() {
			return v.SourceAddress
		}
		if v.Address.Is4() {
			if a := s.network.SourceFor(v.Address); a.Is4() {
				return a
			}
		}
	}

	host, _ := os.Hostname() // an empty name also works
	var source netip.Addr
	for _, name := range slices.Sorted(maps.Keys(peers)) {
		source = s.network.SourceFor(peers[name].Router())
		if source.IsValid() {
			break
		}
	}
	return hashedIdentifier(host, source)
}

// hashedIdentifier derives an identifier that is a unicast address, which routers without RFC 6286 require.
func hashedIdentifier(host string, source netip.Addr) netip.Addr {
	sum := fnv.New32a()
	for input := append([]byte(host), source.AsSlice()...); ; input = []byte{1} {
		_, _ = sum.Write(input) // it never fails
		id := netip.AddrFrom4([4]byte(sum.Sum(nil))).Next()
		if isUnicast(id) {
			return id
		}
	}
}

func isUnicast(id netip.Addr) bool {
	if !id.IsValid() || id.IsLoopback() {
		return false
	}

	const firstMulticast = 224
	firstOctet := id.As4()[0]
	return firstOctet != 0 && firstOctet < firstMulticast
}
