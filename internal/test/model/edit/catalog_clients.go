package edit

import (
	"net/netip"
	"slices"
	"strings"
)

// clientsFamily has the edits of allowed clients. Only the simulation draws them at random, because a guest needs nftables.
const clientsFamily = "clients"

// Stranger is a second client, which some lists of allowed clients omit.
var Stranger = netip.MustParseAddr("192.0.2.3")

func clientsEdits(all scope) {
	s := all.in(service, family(clientsFamily))
	const onlyClient = `clients.allow=["192.0.2.1/32"]`
	s.right(onlyClient + `; clients.allow=["10.0.0.0/8", "192.0.2.0/31"]; clients.allow=["192.0.2.0/30"]`)
	s.right(`clients=`, given(onlyClient))
	s.right(`clients.rate.per_second=2000`, given(onlyClient))
	s.right(`clients.rate.burst=5000`, given(onlyClient+`; clients.rate.per_second=1000`))
	s.wrong(`clients.allow=[]; clients.allow=["192.0.2.1/24"]; clients.allow=["2001:db8::/32"]`)
	s.wrong(`clients.rate.per_second=0`, given(onlyClient))
}

// RestrictsClients reports whether the web service has a list of allowed clients.
func (c Config) RestrictsClients() bool { return c.has(service + ".clients") }

// RejectsStranger reports whether that list omits Stranger.
func (c Config) RejectsStranger() bool {
	return c.RestrictsClients() && !slices.ContainsFunc(strings.Split(c.get(service+".clients.allow"), `"`), func(text string) bool {
		network, err := netip.ParsePrefix(text)
		return err == nil && network.Contains(Stranger)
	})
}
