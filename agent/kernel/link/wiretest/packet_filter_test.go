package wiretest

import (
	"errors"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/google/nftables"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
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
		if err := h.Do(func() error { return k.DropPacketsTo(addresses, nil) }); err != nil {
			t.Fatal(err)
		}
	}
	drop(netip.MustParseAddr("192.0.2.100"))
	if n := inTable(t, h, func(c *nftables.Conn, chain *nftables.Chain) { c.FlushChain(chain) }); n != 2 {
		t.Fatalf("there are %d chains, want 2", n)
	}
	drop()
	if n := inTable(t, h, func(*nftables.Conn, *nftables.Chain) {}); n != 0 {
		t.Errorf("%d chains are left", n)
	}
}

func TestKernel_WakesADormantFilterTable(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24")
	k := open(t, h, &link.MemoryLedger{})
	drop := func() error { return k.DropPacketsTo([]netip.Addr{netip.MustParseAddr("192.0.2.100")}, nil) }
	suspend := func() error {
		_, err := h.Output(t.Context(), "nft", "add table inet lvs-agent { flags dormant; }")
		return err
	}
	if err := errors.Join(h.Do(drop), suspend(), h.Do(drop)); err != nil {
		t.Fatal(err)
	}

	chains := inTable(t, h, func(c *nftables.Conn, chain *nftables.Chain) {
		if table, err := c.ListTableOfFamily(chain.Table.Name, nftables.TableFamilyINet); err != nil || table.Flags != 0 {
			t.Errorf("the table is %+v: %v", table, err)
		}
	})
	if chains != 2 {
		t.Errorf("there are %d chains, want 2", chains)
	}
}

func TestKernel_FilterFollowsThousandsOfServices(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24")
	k := open(t, h, &link.MemoryLedger{})
	vips := []netip.Addr{netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8::100")}

	d := spec.Desired{VirtualServers: map[string]spec.VirtualServer{
		"mark":  {FirewallMark: 7},
		"range": {Address: vips[1], Protocol: spec.UDP, Port: 53, AdditionalPorts: []string{"30000-31000"}},
		"other": {Address: netip.MustParseAddr("192.0.2.101"), Protocol: spec.TCP, Port: 22},
	}}
	d.Drains = spec.Servers[spec.Drain]{"1000": {netip.AddrPortFrom(vips[0], 8080): {}}}
	for port := 1000; port < 3000; port++ {
		d.VirtualServers[strconv.Itoa(port)] = spec.VirtualServer{Address: vips[0], Protocol: spec.TCP, Port: port}
	}

	rules := func(change func() error) string {
		t.Helper()
		if err := h.Do(change); err != nil {
			t.Fatal(err)
		}
		output, err := h.Output(t.Context(), "nft", "--handle", "list", "table", "inet", "lvs-agent")
		if err != nil {
			t.Fatal(err)
		}
		return output
	}

	strict := rules(func() error { return k.DropPacketsTo(vips, nil) })
	admitting := rules(func() error { return k.AdmitServices(d) })
	for _, want := range []string{
		"ip daddr 192.0.2.100 tcp dport 2999", "ip6 daddr 2001:db8::100 udp dport 30000-31000", "mark 0x00000007",
		"icmp type destination-unreachable", "icmpv6 type packet-too-big", "ip daddr 192.0.2.100 tcp dport 8080",
	} {
		if strings.Contains(strict, want) || !strings.Contains(admitting, want) {
			t.Errorf("only the filter with services should admit %q", want)
		}
	}
	if strings.Contains(admitting, "192.0.2.101") {
		t.Error("a service on another address has a rule")
	}

	if rules(func() error { return k.DropPacketsTo(vips, nil) }) != admitting {
		t.Error("an intact table was replaced")
	}
	if strings.Contains(rules(func() error { return k.AdmitServices(spec.Desired{}) }), "dport") {
		t.Error("deleted services are still admitted")
	}
}

func TestKernel_ClosesOnlySSHOnTheVIPs(t *testing.T) {
	t.Parallel()
	n := lab.Start(t)
	client := n.Host(t, "client", "192.0.2.1/24", "2001:db8::1/64")
	h := n.Host(t, "d1", "192.0.2.11/24", "192.0.2.100/24", "2001:db8::11/64", "2001:db8::100/64")
	k := open(t, h, &link.MemoryLedger{})

	for _, port := range []string{":22", ":23"} {
		l, err := h.Listen(t.Context(), "tcp", port)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = l.Close() })
	}
	connects := func(from *lab.Host, to string, timeout time.Duration) bool {
		return from.Do(func() error {
			conn, err := (&net.Dialer{Timeout: timeout}).DialContext(t.Context(), "tcp", to)
			if err != nil {
				return err
			}
			return conn.Close()
		}) == nil
	}

	vips := []netip.Addr{netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8::100")}
	if err := h.Do(func() error { return k.DropPacketsTo(nil, vips) }); err != nil || k.CannotFilter() {
		t.Fatalf("%v, CannotFilter is %t", err, k.CannotFilter())
	}

	for _, to := range []string{"192.0.2.11:22", "[2001:db8::11]:22", "192.0.2.100:23", "[2001:db8::100]:23"} {
		if !connects(client, to, lab.Patience) {
			t.Errorf("%s is closed", to)
		}
	}
	for _, to := range []string{"192.0.2.100:22", "[2001:db8::100]:22"} {
		if connects(client, to, 500*time.Millisecond) || !connects(h, to, lab.Patience) {
			t.Errorf("%s should be open only to the director itself", to)
		}
	}

	listing, err := h.Output(t.Context(), "nft", "list", "table", "inet", "lvs-agent")
	if err != nil || !strings.Contains(listing, "tcp flags") {
		t.Errorf("the rule does not spare open connections: %v\n%s", err, listing)
	}
}
