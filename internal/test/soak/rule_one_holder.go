package soak

import (
	"fmt"
	"net/netip"
	"time"
)

// oneHolder checks that two connected routers share a VIP only for as long as it takes one to advertise and the other to yield.
func oneHolder() rule {
	type both struct {
		address netip.Addr
		a, b    string
	}
	since := map[both]time.Duration{}
	return rule{
		name: "one holder", description: "two routers that hear each other do not both have an address for more than an " +
			"advertisement interval",
		watch: func(s *site, m observation) string {
			for _, r := range virtualRouters() {
				hosts := r.hosts()
				for i, a := range hosts {
					for _, b := range hosts[:i] {
						of := both{r.address.Addr(), a, b}
						wellA, okA := s.history.healthySince(a)
						wellB, okB := s.history.healthySince(b)
						if !okA || !okB || !m.has(of.address, a) || !m.has(of.address, b) {
							delete(since, of)
							continue
						}
						if _, known := since[of]; !known {
							since[of] = m.at
						}
						if d := m.at - max(since[of], wellA, wellB); s.tookLonger(d, r.interval) {
							since[of] = m.at + time.Hour // report only once
							return fmt.Sprintf("%s and %s have both had %s for %s", b, a, of.address, d)
						}
					}
				}
			}
			return ""
		},
	}
}
