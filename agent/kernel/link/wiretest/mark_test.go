package wiretest

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// An agent with empty ledgers, such as one in a new container, recognizes the addresses of an earlier agent.
func TestKernel_RecognizesItsAddressesWithoutTheLedger(t *testing.T) {
	t.Parallel()
	virtual := prefixes("192.0.2.100/24", "198.51.100.1/32", "2001:db8::100/64", "fe80::33/64")
	tests := map[string]func(t *testing.T, h *lab.Host){
		"by this version": func(t *testing.T, h *lab.Host) { take(t, open(t, h, &link.MemoryLedger{}), virtual) },
		// The ledger has the address, but an earlier version has added it without a mark. The next start marks it.
		"by one that gave no mark": func(t *testing.T, h *lab.Host) {
			ledger := &link.MemoryLedger{}
			for _, p := range virtual {
				run(t, h, "ip", "address", "add", p.String(), "dev", "eth0")
				if err := ledger.Record(link.ClaimedAddress{Interface: "eth0", Prefix: p}); err != nil {
					t.Fatal(err)
				}
			}
			open(t, h, ledger)
		},
	}
	for name, put := range tests {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			h := lab.Start(t).Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64")
			put(t, h)
			k := open(t, h, &link.MemoryLedger{})
			if errs := k.Check(spec.VRRPInstance{Interface: "eth0", VirtualAddresses: virtual}, nil); errs != nil {
				t.Errorf("refused as the machine's own: %v", errs)
			}
			if err := k.CheckSource("eth0", virtual[0].Addr()); err == nil {
				t.Errorf("adverts may come from %s", virtual[0].Addr())
			}
			// One address is wanted, and the others are not.
			if err := k.Claim("eth0", virtual[:1]); err != nil {
				t.Fatal(err)
			}
			if err := k.Retain(map[string][]netip.Prefix{"eth0": virtual[:1]}); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff("192.0.2.100/24 192.0.2.11/24 2001:db8::11/64", carried(t, h)); diff != "" {
				t.Error(diff)
			}
			if got := shown(t, h, "ip", "-6", "address", "show", "dev", "eth0"); strings.Contains(got, "fe80::33") {
				t.Errorf("fe80::33 is still there:\n%s", got)
			}
			if err := k.Remove("eth0", virtual[:1]); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff("192.0.2.11/24 2001:db8::11/64", carried(t, h)); diff != "" {
				t.Error(diff)
			}
		})
	}
}

func TestKernel_RecognizesItsVirtualLinkWithoutTheLedger(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24")
	l, addresses := virtualLink(), prefixes("192.0.2.100/32")
	k := open(t, h, &link.MemoryLedger{})
	if err := k.Claim(l.Name, addresses); err != nil {
		t.Fatal(err)
	}
	if err := provide(h, k, l, addresses); err != nil {
		t.Fatal(err)
	}
	// A similar interface that the agent does not own.
	run(
		t,
		h,
		"ip",
		"link",
		"add",
		"vr4-51-other",
		"link",
		"eth0",
		"address",
		"00:00:5e:00:01:34",
		"type",
		"macvlan",
		"mode",
		"private",
	)
	again := open(t, h, &link.MemoryLedger{})
	if err := provide(h, again, l, addresses); err != nil {
		t.Errorf("it is refused: %v", err)
	}
	last := open(t, h, &link.MemoryLedger{})
	if err := h.Do(func() error { return last.RetainLinks(nil) }); err != nil {
		t.Fatal(err)
	}
	if got := shown(
		t,
		h,
		"ip",
		"-br",
		"link",
	); strings.Contains(got, l.Name) ||
		!strings.Contains(got, "vr4-51-other") {
		t.Errorf("after the removal there are:\n%s", got)
	}
}

// The last address of the host must not be removed.
func TestKernel_RemovalAdviceDoesNotDisconnectTheHost(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24")
	k := open(t, h, &link.MemoryLedger{})
	rejection := func(address string) string {
		t.Helper()
		errs := k.Check(spec.VRRPInstance{Interface: "eth0", VirtualAddresses: prefixes(address)}, nil)
		if len(errs) != 1 {
			t.Fatalf("%s: %v", address, errs)
		}
		return errs[0].Detail
	}
	if got := rejection("192.0.2.11/24"); strings.Contains(got, "ip address del") {
		t.Error(got)
	}
	// The primary address of the subnet, whose removal removes the other one, too.
	run(t, h, "ip", "address", "delete", "192.0.2.11/24", "dev", "eth0")
	run(t, h, "ip", "address", "add", "192.0.2.100/24", "dev", "eth0")
	run(t, h, "ip", "address", "add", "192.0.2.11/24", "dev", "eth0")
	_, command, found := strings.Cut(rejection("192.0.2.100/32"), "remove it: ")
	if !found {
		t.Fatal("the refusal does not say how to remove it")
	}
	run(t, h, "sh", "-c", command)
	if diff := cmp.Diff("192.0.2.11/24", carried(t, h)); diff != "" {
		t.Errorf("after %q:\n%s", command, diff)
	}
}
