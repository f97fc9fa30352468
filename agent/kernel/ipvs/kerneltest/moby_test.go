package kerneltest

import (
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/mobyipvs"
	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

func TestMoby_ReadsWhatApplyWrote(t *testing.T) {
	director, kernel := newDirector(t)
	const v4, v6 = "192.0.2.21:80", "[2001:db8::21]:80"
	sip := service("rr", map[string]ipvs.Destination{v4: {Forwarding: ipvs.NAT, Weight: 3}})
	sip.Persistence = ipvs.Persistence{Timeout: 30, PrefixLength: 24, Engine: "sip"}
	become(t, kernel, ipvs.Table{
		key(ipvs.TCP, "192.0.2.100:80"): service("wlc", map[string]ipvs.Destination{
			v4: {Forwarding: ipvs.DirectRouting, Weight: 70000}, v6: wrapped(ipvs.GUE, 6080, ipvs.Checksum),
		}),
		key(ipvs.UDP, "192.0.2.100:80"):      sip,
		key(ipvs.SCTP, "[2001:db8::100]:80"): service("rr", map[string]ipvs.Destination{v4: wrapped(ipvs.GRE, 0, ipvs.NoChecksum)}),
		ipvs.MarkKey(7, ipvs.IPv6):           service("wrr", nil),
	})

	type destinations = map[netip.AddrPort]mobyipvs.Destination
	server4, server6 := netip.MustParseAddrPort(v4), netip.MustParseAddrPort(v6)
	vip4, vip6 := netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8::100")
	tunnel := mobyipvs.Destination{Method: spec.Tunnel, Weight: 1}
	want := map[spec.Identity]mobyipvs.Service{
		{Protocol: spec.TCP, Address: vip4, Port: 80}: {Scheduler: "wlc", Destinations: destinations{
			server4: {Method: spec.DirectRouting, Weight: 70000 % (1 << 16)}, server6: tunnel,
		}},
		{Protocol: spec.UDP, Address: vip4, Port: 80}:  {Scheduler: "rr", Destinations: destinations{server4: {Method: spec.NAT, Weight: 3}}},
		{Protocol: spec.SCTP, Address: vip6, Port: 80}: {Scheduler: "rr", Destinations: destinations{server4: tunnel}},
		{FirewallMark: 7, Family: spec.IPv6}:           {Scheduler: "wrr", Destinations: destinations{}},
	}
	ids := slices.AppendSeq([]spec.Identity{{FirewallMark: 7, Family: spec.IPv4}}, maps.Keys(want)) // the first is missing
	var readers sync.WaitGroup
	for range 4 { // a shared handle would hang
		readers.Go(func() {
			got, err := mobyipvs.ReadServices(t.Context(), "/run/netns/"+director.Namespace(), ids)
			if diff := cmp.Diff(want, got); err != nil || diff != "" {
				t.Errorf("error %v, table (-want +got):\n%s", err, diff)
			}
		})
	}
	readers.Wait()
}

// Kernel would hide an unusable library behind its fallback, so this test calls the library directly.
func TestMoby_SetsAndReadsTimeouts(t *testing.T) {
	director, _ := newDirector(t)
	namespace := "/run/netns/" + director.Namespace()
	ipvsadm(t, director, "--set 10 20 30")
	if err := mobyipvs.SetTimeouts(t.Context(), namespace, mobyipvs.Timeouts{TCP: time.Minute, UDP: time.Second}); err != nil {
		t.Fatal(err)
	}
	if got := ipvsadm(t, director, "-L --timeout"); !strings.HasSuffix(got, " 60 20 1\n") {
		t.Errorf("ipvsadm shows %q, want 60 20 1", got)
	}
	want := mobyipvs.Timeouts{TCP: time.Minute, TCPFin: 20 * time.Second, UDP: time.Second}
	if got, err := mobyipvs.GetTimeouts(t.Context(), namespace); err != nil || got != want {
		t.Errorf("read %v, %v, want %v", got, err, want)
	}
}
