package wiretest

import (
	"log/slog"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

const (
	lifetime = 3 * time.Second
	// pastExpiry allows for the kernel's coarse timers.
	pastExpiry = lifetime + 1500*time.Millisecond
)

func openWithLifetime(t *testing.T, h *lab.Host, ledger link.Ledger, valid time.Duration) *link.Kernel {
	t.Helper()
	k := open(t, h, ledger)
	k.SetAddressLifetime(valid, slog.New(slog.NewTextHandler(t.Output(), nil)))
	return k
}

// locality is whether a host accepts packets to an address.
type locality bool

const (
	isLocal  locality = true
	notLocal locality = false
)

func wantLocality(t *testing.T, h *lab.Host, addresses []netip.Prefix, want locality) {
	t.Helper()
	for _, p := range addresses {
		route, _ := h.Output(t.Context(), "ip", "route", "get", p.Addr().String())
		if locality(strings.HasPrefix(route, "local ")) != want {
			t.Errorf("%s: want local = %t, got route %q", p, want, route)
		}
	}
}

func TestLifetime_OnlyVIPsExpireAndOnlyWithoutRenewal(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64")
	run(t, h, "ip", "address", "add", "2001:db8:2::11/64", "dev", "eth0", "nodad", "valid_lft", "900", "preferred_lft", "900") // like SLAAC
	own := carried(t, h)
	k := openWithLifetime(t, h, &link.MemoryLedger{}, lifetime)
	all := prefixes("192.0.2.99/24", "192.0.2.100/24", "198.51.100.1/32", "2001:db8::100/64", "2001:db8:1::100/64", "2001:db8:2::100/64")
	removed, kept := all[:1], all[1:]
	take(t, k, all)
	if err := k.Remove("eth0", removed); err != nil {
		t.Fatal(err)
	}
	resume := k.SuspendRenewal() // as in a failed upgrade
	resume()
	time.Sleep(pastExpiry)
	wantLocality(t, h, kept, isLocal)
	wantLocality(t, h, removed, notLocal)
	run(t, h, "ip", "route", "get", "2001:db8:1::1")

	k.SuspendRenewal()
	lab.Eventually(t, "the VIPs and their subnet expire", func() bool {
		if carried(t, h) != own {
			return false
		}
		_, err := h.Output(t.Context(), "ip", "route", "get", "2001:db8:1::2")
		return err != nil
	})
	run(t, h, "ip", "route", "get", "192.0.2.1")
	run(t, h, "ip", "route", "get", "2001:db8:2::1")
	if route := shown(t, h, "ip", "-6", "route", "show", "2001:db8::/64", "metric", "256"); route == "" || strings.Contains(route, "expires") {
		t.Errorf("the host's own subnet route is %q", route)
	}
}

func TestLifetime_NextAgentAppliesItsOwnSetting(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64")
	ledger, vips := &link.MemoryLedger{}, prefixes("192.0.2.100/32", "2001:db8::100/64")
	for i, valid := range []time.Duration{0, time.Minute, time.Hour, 0} {
		k := openWithLifetime(t, h, ledger, valid)
		if added := take(t, k, vips); i > 0 && added > 0 {
			t.Errorf("lifetime %s: %d VIPs were missing", valid, added)
		}
		for _, p := range vips {
			got := shown(t, h, "ip", "address", "show", "to", p.Addr().String())
			if strings.Contains(got, "valid_lft forever") != (valid == 0) || strings.Contains(got, "deprecated") != p.Addr().Is6() {
				t.Errorf("lifetime %s: got %s", valid, got)
			}
		}
		k.SuspendRenewal()
	}
}

func TestLifetime_VirtualMAC(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64")
	k := openWithLifetime(t, h, &link.MemoryLedger{}, lifetime)
	l, vips := virtualLink(), prefixes("192.0.2.100/32", "2001:db8::100/128")
	if err := k.Claim(l.Name, vips); err != nil {
		t.Fatal(err)
	}
	if err := provide(h, k, l, vips); err != nil {
		t.Fatal(err)
	}
	ensure := func(want int) {
		t.Helper()
		if added, err := k.Ensure(l.Name, vips); err != nil || len(added) != want {
			t.Fatalf("added %v, want %d addresses: %v", added, want, err)
		}
		wantLocality(t, h, vips, isLocal)
	}
	ensure(len(vips))
	time.Sleep(pastExpiry)
	ensure(0)
	if _, err := k.StandBy(l.Name); err != nil {
		t.Fatal(err)
	}
	time.Sleep(lifetime / 2)
	wantLocality(t, h, vips, notLocal)
	ensure(len(vips))

	k.SuspendRenewal()
	lab.Eventually(t, "the VIPs expire", func() bool { return shown(t, h, "ip", "-oneline", "address", "show", "dev", l.Name) == "" })
}
