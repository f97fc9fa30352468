package vrrp_test

import (
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/link"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp"
	"github.com/lvs-director/terraform-provider-lvs/agent/vrrp/internal/realtime"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// onKernelThreads returns a network in memory whose engines use the real clock, eventfd, ppoll and real-time threads.
func onKernelThreads() vrrp.Network { return kernelThreads{vrrp.NewMemoryNetwork()} }

type kernelThreads struct{ vrrp.Network }

func (kernelThreads) Scheduler() realtime.Scheduler { return realtime.Kernel{} }

// startPair returns an active director and its backup.
func startPair(t *testing.T, first, second vrrp.Network) (d1, d2 *director) {
	t.Helper()
	d1 = start(t, first, "192.0.2.11/24", &link.MemoryLedger{})
	d2 = start(t, second, "192.0.2.12/24", &link.MemoryLedger{})
	d1.set(web(instance(150)))
	eventually(t, "d1 is active", d1.is(spec.InstanceActive))
	d2.set(web(instance(100)))
	eventually(t, "d2 follows", func() bool { return d2.status().ActiveRouter == "192.0.2.11" })
	return d1, d2
}

func TestEngine_FailsOverOnKernelThreads(t *testing.T) {
	t.Parallel()
	network, began := onKernelThreads(), time.Now()
	d1, d2 := startPair(t, network, network)
	if late := d1.engine.Lateness(); late.Sum <= 0 || late.Sum > time.Since(began) {
		t.Errorf("%d adverts were %s late together", late.Count, late.Sum)
	}
	d1.stop()
	eventually(t, "d2 is active", d2.is(spec.InstanceActive))
}

func TestMemoryNetwork_OneWayLoss(t *testing.T) {
	t.Parallel()
	for muted, want := range map[string]spec.InstanceState{"d1": spec.InstanceActive, "d2": spec.InstanceBackup} {
		synctest.Test(t, func(t *testing.T) {
			network := vrrp.NewMemoryNetwork()
			network.SetDelivery(func(string, string, string, netip.Addr) (time.Duration, bool) { return time.Millisecond, true })
			d1, d2 := startPair(t, network.Host("d1"), network.Host("d2"))
			network.SetDelivery(func(from, _, _ string, _ netip.Addr) (time.Duration, bool) { return time.Millisecond, from != muted })
			time.Sleep(time.Minute)
			if !d1.is(spec.InstanceActive)() || !d2.is(want)() {
				t.Errorf("with %s muted, d1 is %s and d2 is %s", muted, d1.status().State, d2.status().State)
			}
		})
	}
}

func TestMemoryNetwork_BackupCoversAStallUntilTheAddressIsAnnounced(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		network := vrrp.NewMemoryNetwork()
		first := network.Host("d1")
		_, d2 := startPair(t, first, network.Host("d2"))
		first.Stall(10 * interval)
		time.Sleep(9 * interval)
		if !d2.is(spec.InstanceActive)() {
			t.Fatalf("d2 is %s during the stall", d2.status().State)
		}
		eventually(t, "d2 yields", func() bool { return d2.status().State == spec.InstanceBackup })
		if synctest.Wait(); !d2.hasVIP() {
			t.Error("d2 released the address before d1 announced it")
		}
		first.Announce("eth0", []netip.Addr{netip.MustParseAddr("192.0.2.100")})
		if synctest.Wait(); d2.hasVIP() {
			t.Error("d2 kept the address after d1 announced it")
		}
	})
}
