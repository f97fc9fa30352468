package soak

import (
	"fmt"
	"time"
)

// served checks that no client outage is longer than a takeover explains.
func served() rule {
	responses, since := map[string]int{}, map[string]time.Duration{}
	return rule{
		name: "served", description: "no client is left without an answer for longer than a takeover takes, while a real " +
			"server is well",
		watch: func(s *site, m observation) string {
			for _, r := range virtualRouters() {
				if m.responses[r.name] > responses[r.name] {
					responses[r.name], since[r.name] = m.responses[r.name], m.at
					continue
				}
				steady, ok := s.steadyServer()
				if !ok {
					continue
				}
				from := max(since[r.name], steady)
				// The first successful request was sent when the address was back, or up to an interval later.
				if host, d := s.overdue(r, from, m.at-2*probeInterval); host != "" {
					since[r.name] = m.at + time.Hour // report only once
					return fmt.Sprintf("%s has not answered for %s, though %s was well all the time", r.name, d+
						2*probeInterval, host)
				}
			}
			return ""
		},
	}
}

// steadyServer returns the start of the longest current healthy period of any real server. ok is false if none is healthy.
func (s *site) steadyServer() (since time.Duration, ok bool) {
	for _, server := range []string{rs1, rs2} {
		if well, isWell := s.history.healthySince(server); isWell && (!ok || well < since) {
			since, ok = well, true
		}
	}
	return since, ok
}
