package ipvs_test

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/lvs-director/terraform-provider-lvs/agent/kernel/ipvs"
)

func TestDiff_PutsServersOfAHashingSchedulerInOrder(t *testing.T) {
	t.Parallel()
	const a, b, c = "192.0.2.21:80", "192.0.2.22:80", "192.0.2.23:80"
	one := ipvs.Destination{Forwarding: ipvs.DirectRouting, Weight: 1}
	web := key(ipvs.TCP, "192.0.2.100:80")
	mh := ipvs.Options{Scheduler: "mh", Flags: ipvs.SchedulerF1}
	lift := func(server string) []string {
		return []string{"ipvsadm -d -t 192.0.2.100:80 -r " + server, "ipvsadm -a -t 192.0.2.100:80 -r " + server + " -g -w 1"}
	}
	for name, tt := range map[string]struct {
		order     []string // as they were added
		placement *ipvs.Placement
		want      []string
	}{
		"in order":                       {[]string{a, b, c}, &ipvs.Placement{Reorder: true}, nil},
		"the first came last":            {[]string{b, c, a}, &ipvs.Placement{Reorder: true}, slices.Concat(lift(b), lift(c))},
		"the last two the wrong way":     {[]string{a, c, b}, &ipvs.Placement{Reorder: true}, lift(c)},
		"the first is new":               {[]string{b, c}, &ipvs.Placement{Reorder: true}, slices.Concat(lift(a)[1:], lift(b), lift(c))},
		"the last is new":                {[]string{a, b}, &ipvs.Placement{Reorder: true}, lift(c)[1:]},
		"connections would end":          {[]string{b, c, a}, &ipvs.Placement{}, nil},
		"the scheduler does not mind":    {[]string{b, c, a}, nil, nil},
		"new, and connections would end": {[]string{b, c}, &ipvs.Placement{}, lift(a)[1:]},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			fake := ipvs.NewFake()
			ops := []ipvs.Op{{Action: ipvs.AddService, Service: web, Options: mh}}
			for _, server := range tt.order {
				ops = append(ops, ipvs.Op{Action: ipvs.AddDestination, Service: web, Server: netip.MustParseAddrPort(server), Destination: one})
			}
			if _, err := fake.Apply(t.Context(), ops); err != nil {
				t.Fatal(err)
			}
			actual, _, _ := fake.Read(t.Context())
			want := service(mh, a, one, b, one, c, one)
			want.Placement = tt.placement
			var got []string
			for _, op := range ipvs.Diff(actual, ipvs.Table{web: want}) {
				got = append(got, op.String())
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("operations (-want +got):\n%s", diff)
			}
		})
	}
}

// A server that is unhealthy from the start still gets its hash slots.
func TestDiff_GivesAServerItsPlaceBeforeWeight0(t *testing.T) {
	t.Parallel()
	const a = "192.0.2.21:80"
	want := service(ipvs.Options{Scheduler: "mh"}, a, ipvs.Destination{Forwarding: ipvs.DirectRouting})
	want.Placement = &ipvs.Placement{Weights: map[netip.AddrPort]uint32{netip.MustParseAddrPort(a): 5}}
	var got []string
	for _, op := range ipvs.Diff(nil, ipvs.Table{key(ipvs.TCP, "192.0.2.100:80"): want}) {
		got = append(got, op.String())
	}
	if diff := cmp.Diff([]string{
		"ipvsadm -A -t 192.0.2.100:80 -s mh",
		"ipvsadm -a -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 5",
		"ipvsadm -e -t 192.0.2.100:80 -r 192.0.2.21:80 -g -w 0",
	}, got); diff != "" {
		t.Errorf("operations (-want +got):\n%s", diff)
	}
}

func TestDiff_LeavesAnyTableInOrder(t *testing.T) {
	t.Parallel()
	web := key(ipvs.TCP, "192.0.2.100:80")
	mh := ipvs.Options{Scheduler: "mh"}
	for seed := range uint64(2000) {
		r := rand.New(rand.NewPCG(seed, 0))
		fake := ipvs.NewFake()
		for range 4 {
			want := ipvs.Service{Options: mh, Destinations: map[netip.AddrPort]ipvs.Destination{}, Placement: &ipvs.Placement{Reorder: true}}
			for range r.IntN(9) {
				server := netip.AddrPortFrom(netip.AddrFrom4([4]byte{192, 0, 2, byte(r.IntN(12))}), 80)
				want.Destinations[server] = ipvs.Destination{Forwarding: ipvs.DirectRouting, Weight: r.Uint32N(3)}
			}
			actual, _, _ := fake.Read(t.Context())
			if _, err := fake.Apply(t.Context(), ipvs.Diff(actual, ipvs.Table{web: want})); err != nil {
				t.Fatal(err)
			}
			actual, _, _ = fake.Read(t.Context())
			if is := actual[web]; !is.Equal(want) || !slices.Equal(is.Order, want.Addresses()) {
				t.Fatalf("seed %d: the order is %v, want %v", seed, is.Order, want.Addresses())
			}
			if again := ipvs.Diff(actual, ipvs.Table{web: want}); len(again) > 0 {
				t.Fatalf("seed %d: still to do: %v", seed, again)
			}
		}
	}
}
