package spec

import (
	"net/netip"
	"slices"
	"strings"
	"testing"
)

func TestHistoryShowsWhereAListChanged(t *testing.T) {
	t.Parallel()
	var networks []netip.Prefix
	for i := range byte(100) {
		networks = append(networks, netip.PrefixFrom(netip.AddrFrom4([4]byte{10, i}), 16))
	}
	for name, c := range map[string]struct {
		before, after []netip.Prefix
		from, to      string
	}{
		"a short list":    {networks[:2], networks[:3], `["10.0.0.0/16",`, `["10.0.0.0/16",`},
		"the first":       {networks, networks[1:], `["10.0.0.0/16",`, `["10.1.0.0/16",`},
		"in the middle":   {networks, slices.Concat(networks[:50], networks[51:]), `…,"10.50.0.0/16",`, `…,"10.51.0.0/16",`},
		"one is appended": {networks[:99], networks, `…,"10.98.0.0/16"]`, `…,"10.98.0.0/16","10.99.0.0/16"]`},
	} {
		d := Desired{VirtualServers: map[string]VirtualServer{"web": {Clients: &Clients{Allow: c.before}}}}
		entry := NewHistoryEntry(d, []Change{{Kind: KindVirtualServer, Key: "web", Value: VirtualServer{Clients: &Clients{Allow: c.after}}}})
		got := entry.Objects[0].Fields[0]
		if !strings.HasPrefix(got.From, c.from) || !strings.HasPrefix(got.To, c.to) || len(got.To) > maxValueBytes+len("…") {
			t.Errorf("%s: %+v", name, got)
		}
	}
}
