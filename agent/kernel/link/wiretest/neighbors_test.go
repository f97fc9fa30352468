package wiretest

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// Each director has learned the VIP's address from the other, in an earlier move.
func TestKernel_ClientWaitsWhileNobodyHasTheAddress(t *testing.T) {
	t.Parallel()
	for _, vip := range prefixes("192.0.2.100/24", "2001:db8::100/64") {
		t.Run(vip.String(), func(t *testing.T) {
			t.Parallel()
			l := lab.Start(t)
			client := l.Host(t, "c", "192.0.2.1/24", "2001:db8::1/64")
			d1, d2 := l.Host(t, "d1", "192.0.2.11/24", "2001:db8::11/64"), l.Host(t, "d2", "192.0.2.12/24", "2001:db8::12/64")
			for from, to := range map[*lab.Host]*lab.Host{client: d1, d1: d2, d2: d1} {
				mac := shown(t, to, "cat", "/sys/class/net/eth0/address")
				run(t, from, "sh", "-ec", fmt.Sprintf("ip neighbor add %s dev eth0 nud reachable lladdr %s", vip.Addr(), mac))
			}
			for _, d := range []*lab.Host{d1, d2} {
				// Redirects would often use up the limit on ICMP errors, and so hide the loop.
				run(t, d, "sysctl", "-qw", "net.ipv4.ip_forward=1", "net.ipv6.conf.all.forwarding=1",
					"net.ipv4.conf.all.send_redirects=0", "net.ipv4.conf.eth0.send_redirects=0", "net.ipv6.icmp.ratelimit=0")
			}

			k := open(t, d1, &link.MemoryLedger{})
			take(t, k, []netip.Prefix{vip})
			if err := k.Remove("eth0", []netip.Prefix{vip}); err != nil {
				t.Fatal(err)
			}

			ctx, cancel := context.WithTimeout(t.Context(), 1500*time.Millisecond)
			defer cancel()
			_, err := client.DialContext(ctx, "tcp", netip.AddrPortFrom(vip.Addr(), 80).String())
			if failure, ok := errors.AsType[net.Error](err); !ok || !failure.Timeout() {
				t.Errorf("the client got %v, want it to keep waiting", err)
			}
		})
	}
}
