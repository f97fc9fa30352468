package wiretest

import (
	"net/netip"
	"testing"

	"github.com/google/nftables"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// inTable changes the filter table, and returns the number of its chains.
func inTable(t *testing.T, h *lab.Host, do func(*nftables.Conn, *nftables.Chain)) (chains int) {
	t.Helper()
	err := h.Do(func() error {
		c, err := nftables.New()
		if err != nil {
			return err
		}
		all, err := c.ListChainsOfTableFamily(nftables.TableFamilyINet)
		if err != nil {
			return err
		}
		for _, chain := range all {
			if chain.Table.Name == "lvs-agent" {
				chains++
				do(c, chain)
			}
		}
		return c.Flush()
	})
	if err != nil {
		t.Fatal(err)
	}
	return chains
}

func TestKernel_RemovesTheFilterTableAfterAnExternalChange(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24")
	k := open(t, h, &link.MemoryLedger{})
	drop := func(addresses ...netip.Addr) {
		t.Helper()
		if err := h.Do(func() error { return k.DropPacketsTo(addresses) }); err != nil {
			t.Fatal(err)
		}
	}
	drop(netip.MustParseAddr("192.0.2.100"))
	if n := inTable(t, h, func(c *nftables.Conn, chain *nftables.Chain) { c.FlushChain(chain) }); n != 1 {
		t.Fatalf("there are %d chains, want 1", n)
	}
	drop()
	if n := inTable(t, h, func(*nftables.Conn, *nftables.Chain) {}); n != 0 {
		t.Errorf("%d chains are left", n)
	}
}
