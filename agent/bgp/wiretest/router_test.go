package wiretest

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/lvs-director/terraform-provider-lvs/internal/test/lab"
)

// address is the VIP that directors announce by default.
const address = "203.0.113.100"

// router is a host with FRR.
type router struct {
	t    *testing.T
	host *lab.Host
	frr  *lab.FRR
}

// startRouter starts FRR on a host with 192.0.2.1 and 2001:db8::1.
func startRouter(t *testing.T, n *lab.Network, config string) *router {
	t.Helper()
	r := &router{t: t, host: n.Host(t, "router", "192.0.2.1/24", "2001:db8::1/64")}
	var err error
	if r.frr, err = r.host.StartFRR(t.Context(), config, "bfdd", "bgpd"); err != nil {
		t.Fatal(err)
	}
	return r
}

// path is a BGP path that the router has learned.
type path struct {
	ASPath    struct{ String string } `json:"aspath"`
	Community struct{ String string } `json:"community"`
	Large     struct{ String string } `json:"largeCommunity"`
	LocalPref *int                    `json:"locPrf"`
	Nexthops  []struct {
		IP   string `json:"ip"`
		Used bool   `json:"used"`
	} `json:"nexthops"`
	Bestpath struct{ Overall bool } `json:"bestpath"`
}

// paths returns the paths to an address: next hop, AS path and communities, and a star before the best one. For iBGP it
// includes the local preference.
func (r *router) paths(to string) (all []string) {
	r.t.Helper()
	family := "ipv4"
	if strings.Contains(to, ":") {
		family = "ipv6"
	}
	output, err := r.frr.Run(r.t.Context(), "bgpd", fmt.Sprintf("show bgp %s unicast %s json", family, to))
	if err != nil {
		r.t.Fatal(err)
	}
	var found struct{ Paths []path }
	if err := json.Unmarshal([]byte(output), &found); err != nil {
		r.t.Fatalf("%v: %s", err, output)
	}
	for _, p := range found.Paths {
		text := map[bool]string{true: "*"}[p.Bestpath.Overall]
		for _, hop := range p.Nexthops {
			if hop.Used || len(p.Nexthops) == 1 {
				text += hop.IP
			}
		}
		text += " " + p.ASPath.String
		for _, communities := range []string{p.Community.String, p.Large.String} {
			if communities != "" {
				text += " " + communities
			}
		}
		if p.LocalPref != nil {
			text += fmt.Sprintf(" preference %d", *p.LocalPref)
		}
		all = append(all, text)
	}
	slices.Sort(all)
	return all
}

// awaitPaths waits until the router has these paths to an address, and no others.
func (r *router) awaitPaths(to string, want ...string) {
	r.t.Helper()
	eventually(r.t, fmt.Sprintf("the paths to %s are %q", to, want), func() (bool, string) {
		got := r.paths(to)
		return slices.Equal(got, want), strings.Join(got, "\n")
	})
}

// awaitBFD waits until the router has a BFD session with a director.
func (r *router) awaitBFD(director string) {
	r.t.Helper()
	eventually(r.t, "BFD is up with "+director, func() (bool, string) {
		output, err := r.frr.Run(r.t.Context(), "bfdd", "show bfd peers json")
		if err != nil {
			r.t.Fatal(err)
		}
		var peers []struct{ Peer, Status string }
		if err := json.Unmarshal([]byte(output), &peers); err != nil {
			r.t.Fatalf("%v: %s", err, output)
		}
		return slices.Contains(peers, struct{ Peer, Status string }{director, "up"}), output
	})
}

// awaitHops waits until the router's kernel has exactly these next hops for the address.
func awaitHops(t *testing.T, on *lab.Host, want ...string) {
	t.Helper()
	eventually(t, fmt.Sprintf("packets go to %q", want), func() (bool, string) {
		routes, err := on.Output(t.Context(), "ip", "route", "show", address)
		if err != nil {
			t.Fatal(err)
		}
		var hops []string
		for fields := strings.Fields(routes); len(fields) > 1; fields = fields[1:] {
			if fields[0] == "via" {
				hops = append(hops, fields[1])
			}
		}
		slices.Sort(hops)
		return slices.Equal(hops, want), routes
	})
}

// monitorRoutes records the changes of a host's routes from now on.
func monitorRoutes(t *testing.T, on *lab.Host) *lab.LogBuffer {
	t.Helper()
	monitor, changes := on.Command(t.Context(), "ip", "-t", "monitor", "route"), &lab.LogBuffer{}
	monitor.Stdout = changes
	if err := monitor.Start(); err != nil {
		t.Fatal(err)
	}
	return changes
}
