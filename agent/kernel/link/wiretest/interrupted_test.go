package wiretest

import (
	"context"
	"fmt"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// The kernel sends a list in pieces and continues by counting. If addresses are removed meanwhile, it skips as many
// others, and reports that the list was interrupted.
func TestKernel_InterruptedListsLoseNoAddress(t *testing.T) {
	t.Parallel()
	h := lab.Start(t).Host(t, "d1", "192.0.2.11/24")
	k := open(t, h, &link.MemoryLedger{})
	_, own, err := k.Source("eth0", spec.IPv6)
	if err != nil {
		t.Fatal(err)
	}
	// The link-local address is the last one in the list. Those before it are added and removed all the time.
	var stay, change strings.Builder
	for i := range 600 {
		fmt.Fprintf(&stay, "address add 2001:db8::1:%x/128 dev eth0 nodad\n", i+1)
	}
	for i := range 200 {
		fmt.Fprintf(&change, "address add 2001:db8::2:%x/128 dev eth0 nodad\n", i+1)
	}
	for i := range 200 {
		fmt.Fprintf(&change, "address del 2001:db8::2:%x/128 dev eth0\n", i+1)
	}
	dir := t.TempDir()
	for name, text := range map[string]string{"stay": stay.String(), "change": change.String()} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	run(t, h, "ip", "-batch", filepath.Join(dir, "stay"))
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		for ctx.Err() == nil {
			_, _ = h.Output(ctx, "ip", "-batch", filepath.Join(dir, "change")) // until the test ends
		}
	}()
	defer func() {
		cancel()
		<-ended
	}()
	for i := range 2000 {
		if _, now, err := k.Source("eth0", spec.IPv6); err != nil || now != own {
			t.Fatalf("adverts come from %s (%v), want %s", now, err, own)
		}
		if i%20 > 0 {
			continue
		}
		if err := k.CheckSource("eth0", own); err != nil {
			t.Fatal(err)
		}
		if errs := k.Check(
			spec.VRRPInstance{Interface: "eth0", VirtualAddresses: []netip.Prefix{netip.PrefixFrom(own, 64)}}, nil); len(
			errs,
		) == 0 {
			t.Fatalf("%s may be a virtual address", own)
		}
	}
}
