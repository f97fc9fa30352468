package wiretest

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/lvs-director/terraform-provider-lvs/internal/spec"
)

// uplinks adds two interfaces. Each loses its carrier when its far end goes down.
const uplinks = `link add up1 type veth peer name far1
link add up2 type veth peer name far2
link set far1 up
link set far2 up
link set up1 up
link set up2 up
address add 198.51.100.11/24 dev up1
address add 203.0.113.11/24 dev up2
address add 2001:db8:1::11/64 dev up1 nodad
address add 2001:db8:2::11/64 dev up2 nodad
`

// routeStep is a change, and the default route that results from it.
type routeStep struct{ commands, want string }

const (
	addRoute  = "route add ANY via GW1"
	moveRoute = "route add ANY via GW1 table 7\nroute del ANY via GW1"
	dropRoute = "route del ANY via GW1"
)

// Cases that end without a change of the result pass through another result first, which shows that the routes were read again.
var routeCases = map[string][]routeStep{
	"carrier": {{addRoute, "present up1"}, {"link set far1 down", "absent up1 without carrier"}, {"link set far1 up", "present up1"}},
	"second route": {
		{addRoute + " metric 10\nroute add ANY via GW2 metric 20", "present up1"},
		{"link set far1 down", "present up2"}, {"link set far2 down", "absent up1 without carrier"},
	},
	"multipath": {
		{"route add ANY nexthop via GW1 nexthop via GW2", "present"},
		{"link set far1 down\nlink set far2 down", "absent without carrier"}, {"link set far2 up", "present"},
	},
	"nexthop object": {{"nexthop add id 1 via GW1 dev up1\nroute add ANY nhid 1", "present up1"}, {"nexthop del id 1", "absent"}},
	"rule for all":   {{addRoute, "present up1"}, {moveRoute, "absent"}, {"rule add from ANY lookup 7", "present up1"}},
	"rule for the VIP": {
		{"route add ANY via GW2 table 7\nrule add from VIP lookup 7", "present up2"}, {"rule del from VIP lookup 7", "absent"},
	},
	"rule for another source": {{addRoute, "present up1"}, {"rule add from GW2 lookup 7\n" + moveRoute, "absent"}},
	"rule for one client":     {{addRoute, "present up1"}, {"rule add to GW2 lookup 7\n" + moveRoute, "absent"}},
	"moved behind a mark":     {{addRoute, "present up1"}, {moveRoute, "absent"}, {"rule add from ANY fwmark 1 lookup 7", "present up1"}},
	"another route behind a mark": {
		{addRoute + "\nroute add ANY via GW2 table 7\nrule add from ANY fwmark 1 lookup 7", "present up1"}, {dropRoute, "absent"},
	},
}

func TestDefaultRoutesFollowTheKernel(t *testing.T) {
	t.Parallel()
	for family, words := range map[spec.Family]*strings.Replacer{
		spec.IPv4: strings.NewReplacer("ANY", "0.0.0.0/0", "GW1", "198.51.100.1", "GW2", "203.0.113.1", "VIP", "192.0.2.100"),
		spec.IPv6: strings.NewReplacer("ANY", "::/0", "GW1", "2001:db8:1::1", "GW2", "2001:db8:2::1", "VIP", "2001:db8::100"),
	} {
		for name, steps := range routeCases {
			t.Run(fmt.Sprint(family, " ", name), func(t *testing.T) {
				t.Parallel()
				s := newSite(t, "192.0.2.11/24")
				must(t, s.director.IP(t.Context(), uplinks))
				if name == "second route" {
					must(t, s.director.SetSysctl(skipsLinkdown, "1"))
				}

				former := spec.DefaultRoutes{}
				for _, step := range steps {
					for command := range strings.Lines(words.Replace(step.commands)) {
						s.ip(t, family, command)
					}
					must(t, s.director.Do(func() error { return s.awaitDefaultRoute(family, former, step) }))
				}
			})
		}
	}
}

const skipsLinkdown = "net.ipv4.conf.all.ignore_routes_with_linkdown"

func TestSecondRouteCountsOnlyIfTheKernelUsesIt(t *testing.T) {
	t.Parallel()
	s := newSite(t, "192.0.2.11/24")
	must(t, s.director.IP(t.Context(), uplinks+`route add default via 198.51.100.1 metric 10
route add default via 203.0.113.1 metric 20
link set far1 down`))

	for _, step := range []struct{ skips, want, used string }{{"0", "absent up1 without carrier", "up1"}, {"1", "present up2", "up2"}} {
		must(t, s.director.SetSysctl(skipsLinkdown, step.skips))
		must(t, s.director.Do(func() error {
			return s.awaitDefaultRoute(spec.IPv4, spec.DefaultRoutes{}, routeStep{skipsLinkdown + "=" + step.skips, step.want})
		}))

		if route, err := s.director.Output(t.Context(), "ip", "route", "get", "10.0.0.1"); err != nil || !strings.Contains(route, step.used) {
			t.Errorf("the kernel does not use %s: %s, %v", step.used, route, err)
		}
	}
}

// ip runs a command for a family, which ip does not infer for rules.
func (s site) ip(t *testing.T, family spec.Family, command string) {
	t.Helper()
	_, err := s.director.Output(t.Context(), strings.Fields(family.IPCommand()+" "+command)...)
	must(t, err)
}

// awaitDefaultRoute waits until the result has lasted for longer than the kernel delays the notifications of a link, so that a
// late one cannot stand in for that of the next step.
func (s site) awaitDefaultRoute(family spec.Family, former spec.DefaultRoutes, step routeStep) error {
	vips := []netip.Addr{netip.MustParseAddr("192.0.2.100"), netip.MustParseAddr("2001:db8::100")}

	var got string
	since := time.Now()
	for deadline := since.Add(45 * time.Second); time.Now().Before(deadline); time.Sleep(20 * time.Millisecond) {
		all, err := s.neighbors.DefaultRoutes(vips, former)
		if err != nil {
			return err
		}

		route := all[family]
		if got = strings.TrimSpace(string(route.State) + " " + route.Interface); route.NoCarrier {
			got += " without carrier"
		}
		if route.State == spec.DefaultRoutePresent {
			former[family] = route
		}

		if got != step.want {
			since = time.Now()
		} else if time.Since(since) > 1500*time.Millisecond {
			return nil
		}
	}
	return fmt.Errorf("after %q: %s, want %s", step.commands, got, step.want)
}
