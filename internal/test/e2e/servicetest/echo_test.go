package servicetest

import (
	"context"
	"net/netip"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab/traffic"
)

// echoEndpoint is the service of testdata/echo.tf.
var echoEndpoint = netip.AddrPortFrom(virtualAddress, 7)

func startEchoServers(t *testing.T, network *lab.Network) {
	t.Helper()
	for name, address := range map[string]string{"rs1": "192.0.2.21/24", "rs2": "192.0.2.22/24"} {
		host := network.Host(t, name, address)
		server, err := traffic.ListenEcho(t.Context(), host, netip.AddrPortFrom(netip.IPv4Unspecified(), echoEndpoint.Port()))
		must(t, err, host.RealServerDR(virtualAddress))
		lab.Background(t, server.Run)
	}
}

// openEchoConnections opens 20 busy and 20 idle connections. The returned function fails the test if any has broken.
func openEchoConnections(t *testing.T, client *lab.Host) (wantNoLoss func()) {
	t.Helper()
	const each = 20
	busy, err := traffic.Connect(t.Context(), client, echoEndpoint, each)
	must(t, err)
	t.Cleanup(busy.Close)
	idle, err := traffic.OpenIdle(t.Context(), client, []netip.AddrPort{echoEndpoint}, each)
	must(t, err)
	return func() {
		t.Helper()
		ctx, cancel := context.WithTimeout(t.Context(), recoveryTimeout)
		defer cancel()
		must(t, busy.Settle(ctx))
		brokenIdle := 0
		for _, conn := range idle {
			if traffic.Echo(conn) != nil {
				brokenIdle++
			}
			_ = conn.Close()
		}
		if brokenBusy := len(busy.Broken()); brokenBusy+brokenIdle > 0 {
			t.Errorf("%d busy and %d idle connections broke, of %d each", brokenBusy, brokenIdle, each)
		}
	}
}

// openEchoTraffic is openEchoConnections with ten new connections per second.
func openEchoTraffic(t *testing.T, client *lab.Host) (wantNoLoss func()) {
	t.Helper()
	wantOpen := openEchoConnections(t, client)
	churn := traffic.StartChurn(t.Context(), client, []netip.AddrPort{echoEndpoint}, 100*time.Millisecond)
	return func() {
		t.Helper()
		opened, failures := churn.Stop()
		t.Logf("%d of %d new connections failed", len(failures), opened)
		if len(failures) > 0 {
			t.Errorf("the first failure: %v", failures[0])
		}
		wantOpen()
	}
}
