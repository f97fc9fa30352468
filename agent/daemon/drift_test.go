package daemon

import (
	"net/netip"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/agent/daemon/host"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/state/store"
	"github.com/lvs-director/terraform-provider-lvs/agent/support/drift"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// setWeightByHand changes the kernel's table, and waits for the next comparison.
func (a *servingAgent) setWeightByHand(server netip.AddrPort, weight uint32) {
	synctest.Wait() // a pass takes a change between its read and its write for a failed write, and does not report it
	a.table.Edit(func(table ipvs.Table) {
		for _, service := range table {
			d := service.Destinations[server]
			d.Weight = weight
			service.Destinations[server] = d
		}
	})
	time.Sleep(2 * drift.DefaultResyncInterval)
}

func TestStatusCountsRevertedDrift(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t, deleteServer(oldB), putServer(oldB))
		if got := a.reporter.Status(t.Context()).RevertedDrift; got.Total != 0 {
			t.Errorf("the agent's own writes count: %v", got)
		}

		for count := 1; count <= 3; count++ {
			a.setWeightByHand(oldA, 0)
			got := a.reporter.Status(t.Context()).RevertedDrift
			if got.Total != 1 || got.Latest[0].Count != count || got.Latest[0].Server != oldA.String() || got.Latest[0].Actual != "0" {
				t.Fatalf("after %d changes: %v", count, got)
			}
			if recurs := !got.LastRecurrence().IsZero(); recurs != (count == 3) {
				t.Errorf("after %d changes, recurs is %t", count, recurs)
			}
		}
	})
}

func TestDriftThatAnApplyRepairsUnderThePolicyReportIsNotRemembered(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t)
		if err := a.sys.Balancer.SetDriftPolicy(t.Context(), drift.Report); err != nil {
			t.Fatal(err)
		}
		a.setWeightByHand(oldA, 0)
		a.awaitServing(oldB)

		a.accepts(putServer(oldA))
		a.awaitServing(oldA, oldB)
		if got := a.reporter.Status(t.Context()).RevertedDrift; got.Total != 0 {
			t.Errorf("got %v", got)
		}
	})
}

func TestOnlyAForeignServiceOnTheAddressOfAVirtualServerIsUnmanaged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := newAgentWithoutVIP(t)
		a.table.Edit(func(table ipvs.Table) {
			for _, key := range []ipvs.ServiceKey{
				ipvs.AddressKey(ipvs.TCP, netip.MustParseAddrPort(initialVIP+":8080")),
				ipvs.AddressKey(ipvs.TCP, netip.MustParseAddrPort("192.0.2.200:30080")),
				ipvs.MarkKey(5, ipvs.IPv4),
			} {
				table[key] = ipvs.Service{Options: ipvs.Options{Scheduler: "lc"}}
			}
		})
		time.Sleep(2 * drift.DefaultResyncInterval)

		got := a.reporter.Status(t.Context()).IPVS
		if !slices.Equal(got.UnmanagedServices, []string{"tcp/" + initialVIP + ":8080"}) || len(got.ForeignServices) != 3 {
			t.Errorf("got %+v", got)
		}
	})
}

type withKubeProxy struct{ host.Network }

func (withKubeProxy) Interfaces() (map[string]spec.NetworkInterface, error) {
	return map[string]spec.NetworkInterface{"kube-ipvs0": {}}, nil
}

func TestServicesOfKubeProxyAreNotUnmanaged(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		a := startAgent(t, store.InMemory(), func(_ *servingAgent, h *host.Host) { h.Network = withKubeProxy{h.Network} })
		a.accepts(putService())
		a.table.Edit(func(table ipvs.Table) {
			nodePort := ipvs.AddressKey(ipvs.TCP, netip.MustParseAddrPort(initialVIP+":30080"))
			table[nodePort] = ipvs.Service{Options: ipvs.Options{Scheduler: "rr"}}
		})
		time.Sleep(2 * drift.DefaultResyncInterval)

		if got := a.reporter.Status(t.Context()).IPVS; len(got.UnmanagedServices) != 0 || len(got.ForeignServices) != 1 {
			t.Errorf("got %+v", got)
		}
	})
}
