package soak

import (
	"context"
	"fmt"
	"net/netip"
	"slices"

	"github.com/google/go-cmp/cmp"
)

// addressesAreWanted checks that only the preferred router has each VIP, and that each host has its own address.
func addressesAreWanted() rule {
	return rule{
		name: "addresses", description: "each virtual address is on its preferred router alone, and no host has lost " +
			"one of its own",
		settles: func(_ context.Context, s *site) string {
			for name, last := range map[string]string{d1: "11", d2: "12", third: "13"} {
				want := []netip.Prefix{netip.MustParsePrefix("192.0.2." + last + "/24"),
					netip.MustParsePrefix("2001:db8::" + last + "/64")}
				for _, r := range virtualRouters() {
					if r.preferred() == name {
						want = append(want, r.address)
					}
				}
				all, err := s.hosts[name].AllAddresses()
				if err != nil {
					return err.Error()
				}
				got := slices.DeleteFunc(all, func(p netip.Prefix) bool {
					return p.Addr().IsLinkLocalUnicast() || p.Addr().IsLoopback()
				})
				for _, list := range [][]netip.Prefix{want, got} {
					slices.SortFunc(list, func(a, b netip.Prefix) int { return a.Addr().Compare(b.Addr()) })
				}
				if diff := cmp.Diff(fmt.Sprint(want), fmt.Sprint(got)); diff != "" {
					return fmt.Sprintf("%s (-want +got):\n%s", name, diff)
				}
			}
			return ""
		},
	}
}
