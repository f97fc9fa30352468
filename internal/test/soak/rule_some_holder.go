package soak

import (
	"fmt"
	"time"
)

// someHolder checks that a router that receives no adverts takes over after its Active_Down_Interval.
func someHolder() rule {
	since := map[string]time.Duration{}
	return rule{
		name: "some holder", description: "no address is nowhere for longer than a router that is well waits before " +
			"it takes over",
		watch: func(s *site, m observation) string {
			for _, r := range virtualRouters() {
				if len(m.holders[r.address.Addr()]) > 0 {
					since[r.name] = m.at
					continue
				}
				if host, d := s.overdue(r, since[r.name], m.at); host != "" {
					since[r.name] = m.at + time.Hour // report only once
					return fmt.Sprintf("nobody has had %s for %s, though %s was well all the time", r.address.Addr(), d,
						host)
				}
			}
			return ""
		},
	}
}

// overdue returns a router that should have taken over by now, and how long it has been healthy with no misleading peer.
func (s *site) overdue(r virtualRouter, since, now time.Duration) (host string, d time.Duration) {
	honest, ok := s.history.withoutFaultSince(r.hosts())
	if !ok {
		return "", 0
	}
	for _, host := range r.hosts() {
		if well, ok := s.history.healthySince(host); ok {
			if d := now - max(since, well, honest); s.tookLonger(d, r.takeover(host)) {
				return host, d
			}
		}
	}
	return "", 0
}
