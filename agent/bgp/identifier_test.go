package bgp

import (
	"fmt"
	"net/netip"
	"testing"
)

func TestHashedIdentifiersAreUnicastAndDistinct(t *testing.T) {
	seen := map[netip.Addr]bool{}
	for i := range 2000 {
		id := hashedIdentifier(fmt.Sprintf("lb%d.example.com", i), netip.MustParseAddr("2001:db8::11"))
		if first := id.As4()[0]; first == 0 || first == 127 || first >= 224 || seen[id] {
			t.Fatalf("host %d has the identifier %s", i, id)
		}
		seen[id] = true
	}
}

// A graceful restart into a new release needs the same identifier. FNV-1a of "foobar" is 0xbf9cf968.
func TestUnicastIdentifierOfEarlierReleasesIsKept(t *testing.T) {
	if got := hashedIdentifier("foobar", netip.Addr{}).String(); got != "191.156.249.105" {
		t.Errorf("got %s", got)
	}
}
