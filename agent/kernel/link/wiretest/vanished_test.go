package wiretest

import (
	"net/netip"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// An interface may disappear at any moment, even between two requests to the kernel. That is not an error.
func TestKernel_InterfaceThatDisappearsHasNoAddresses(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24")
	k := open(t, h, &link.MemoryLedger{})
	address := []netip.Prefix{netip.MustParsePrefix("192.0.2.100/24")}
	if err := k.Claim("eth0", address); err != nil {
		t.Fatal(err)
	}
	var over atomic.Bool
	var remaking sync.WaitGroup
	defer remaking.Wait()
	remaking.Go(func() {
		defer over.Store(true)
		for range 25 {
			if err := h.RemoveInterface(); err != nil {
				t.Errorf("remove the interface: %v", err)
			}
			if err := h.AddInterface(); err != nil {
				t.Errorf("add it again: %v", err)
			}
		}
	})
	for !over.Load() {
		if _, err := k.Evict("eth0", address); err != nil {
			t.Fatal(err)
		}
	}
}
