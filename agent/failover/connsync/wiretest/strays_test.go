package wiretest

import (
	"errors"
	"net/netip"
	"os"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/failover/connsync"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/sockdiag"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

func TestMain(m *testing.M) { lab.Main(m, lab.NeedRoot) }

const policyLasts = 3 * time.Second

// A socket of the director stands in for IPVS: its client is cut off before the policy expires, so only a released packet can arrive.
func TestDroppedSegmentArrivesWhenItsFlowIsReleased(t *testing.T) {
	for _, endpoint := range []string{"192.0.2.100:80", "[2001:db8::100]:80"} {
		t.Run(endpoint, func(t *testing.T) {
			t.Parallel()
			must := func(err error) {
				t.Helper()
				if err != nil {
					t.Fatal(err)
				}
			}

			network, service := lab.Start(t), netip.MustParseAddrPort(endpoint)
			director := network.Host(t, "d1", "192.0.2.11/24", "192.0.2.100/24", "2001:db8::100/64")
			client := network.Host(t, "client", "192.0.2.1/24", "2001:db8::1/64")

			listener, err := director.Listen(t.Context(), "tcp", ":80")
			must(err)
			dialed, err := client.DialContext(t.Context(), "tcp", endpoint)
			must(err)
			accepted, err := listener.Accept()
			must(err)
			defer func() { _ = errors.Join(listener.Close(), dialed.Close(), accepted.Close()) }()

			var strays connsync.HeldStrays
			must(director.Do(func() error {
				served, err := sockdiag.Served(map[netip.Addr]bool{service.Addr(): true})
				if len(served) != 1 {
					t.Errorf("the addresses with clients are %v: %v", served, err)
				}

				sync, err := connsync.Sockets{}.OpenMulticast("eth0", netip.MustParseAddrPort("224.0.0.81:8848"), 1)
				if err != nil {
					return err
				}
				strays, err = sync.HoldStrays([]netip.AddrPort{service})
				return errors.Join(err, sync.DropStrays([]netip.AddrPort{service}, policyLasts), sync.Close())
			}))
			defer func() { must(strays.Close()) }()

			read := func(wait time.Duration) (string, error) {
				b := make([]byte, 16)
				must(accepted.SetReadDeadline(time.Now().Add(wait)))
				n, err := accepted.Read(b)
				return string(b[:n]), err
			}

			_, err = dialed.Write([]byte("request"))
			must(err)
			time.Sleep(policyLasts / 10)
			must(client.Isolate())
			time.Sleep(policyLasts)

			must(strays.Release(map[connsync.Flow]bool{{Client: service, Virtual: service}: true}))
			if got, err := read(500 * time.Millisecond); !errors.Is(err, os.ErrDeadlineExceeded) {
				t.Fatalf("before the release, %q has arrived: %v", got, err)
			}

			flow := connsync.Flow{Client: netip.MustParseAddrPort(dialed.LocalAddr().String()), Virtual: service}
			must(strays.Release(map[connsync.Flow]bool{flow: true}))
			if got, err := read(10 * time.Second); got != "request" {
				t.Errorf("after the release, %q has arrived: %v", got, err)
			}
		})
	}
}
