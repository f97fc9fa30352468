package wiretest

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// The new interface has another index. Its addresses are announced immediately, and no socket of the old interface remains.
func TestKernel_AnnouncesOnARecreatedInterface(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	h := n.Host(t, "d1", "192.0.2.11/24")
	k := open(t, h, &link.MemoryLedger{})
	watchWith(t, h, k)
	sockets := func() int {
		t.Helper()
		return strings.Count(shown(t, h, "cat", "/proc/net/packet", "/proc/net/raw6"), "\n")
	}
	before := sockets()
	for range 10 {
		run(t, h, "ip", "link", "add", "inside", "type", "veth", "peer", "name", "other")
		run(t, h, "ip", "link", "set", "other", "up")
		run(t, h, "ip", "link", "set", "inside", "up")
		run(t, h, "ip", "address", "add", "fe80::1/64", "dev", "inside", "nodad")
		for _, address := range []string{"192.0.2.100", "2001:db8::100"} {
			err := h.Do(func() error { return k.Announce("inside", []netip.Addr{netip.MustParseAddr(address)}) })
			if err != nil {
				t.Error(err)
			}
		}
		run(t, h, "ip", "link", "delete", "inside")
	}
	lab.Eventually(t, "the sockets are closed", func() bool { return sockets() <= before })
}
